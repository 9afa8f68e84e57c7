import { posix } from "node:path";
import type { NodePlan } from "../contract/index.ts";
import { isWithin, looksLikeFile } from "../files/paths.ts";
import type { ComposeMount, ComposeService } from "./compose-config.ts";
import { type ComposeApp, type Finding, listed, type NodeFacts, refusal, remark } from "./facts.ts";

export type Mount = NodePlan["services"][number]["volumes"][number] & {
  /** The absolute path on the node, for a `folder` or `host` mount. */
  readonly path?: string;
  /** Set if a missing path is not created. */
  readonly mustExist?: boolean;
  /** Set for a volume that is bound to a folder. Compose makes it absolute only for some options. */
  readonly device?: string;
};

/** A service's volumes, bind mounts, and the files of its secrets and configs. */
export function mountsOf(app: ComposeApp, service: ComposeService): Mount[] {
  const files = (["secrets", "configs"] as const).flatMap((kind) =>
    service[kind].flatMap(({ source, target }): Mount[] => {
      const file = app.config[kind][source]?.file;
      if (file === undefined) return [];
      const folder = kind === "secrets" ? "/run/secrets" : "/";
      const inside = posix.resolve(folder, typeof target === "string" ? target : source);
      return [{ ...placeOf(app, file), target: inside, isReadOnly: true, mustExist: true }];
    }),
  );
  const volumes = service.volumes
    .filter(({ type }) => type === "bind" || type === "volume")
    .map((mount) => ({ ...sourceOf(app, mount), target: mount.target, isReadOnly: mount.read_only }));
  return [...volumes, ...files];
}

type Source = Omit<Mount, "target" | "isReadOnly">;

function sourceOf(app: ComposeApp, { type, source }: ComposeMount): Source {
  if (type === "bind") return placeOf(app, source);
  const volume = app.config.volumes[source];
  if (volume === undefined) return { kind: "volume", source };
  const { device, o: options = "" } = volume.driver_opts;
  if (device !== undefined && /\br?bind\b/.test(options)) {
    const place = placeOf(app, device);
    return { ...place, mustExist: place.kind === "host", device };
  }
  // The data of a network share or a plugin is not on the node's disk.
  const isElsewhere = volume.external || device !== undefined || !["", "local"].includes(volume.driver);
  return isElsewhere ? { kind: "external", source: volume.name } : { kind: "volume", source };
}

function placeOf({ folder }: ComposeApp, source: string): Source {
  const path = posix.resolve(folder, source);
  return isWithin(path, folder)
    ? { kind: "folder", path, source: `.${path.slice(folder.length)}` }
    : { kind: "host", path, source: path };
}

/**
 * Refuses mounts that cannot work.
 *
 * @param files the paths of the app's files
 */
export function* checkMounts(app: ComposeApp, node: NodeFacts, files: readonly string[]): Generator<Finding> {
  for (const service of app.config.services) {
    for (const { kind, source, path, mustExist } of mountsOf(app, service)) {
      if (path === undefined) continue;
      const subject = `${service.name} mounts ${source}`;
      if (kind === "host" && isWithin(path, posix.dirname(posix.dirname(app.folder)))) {
        yield refusal(
          "file",
          `${subject}, which is outside the app's folder, where other apps' data is kept.`,
        );
        continue;
      }
      if (path === app.folder || node.paths.includes(path)) continue;
      if (files.some((file) => isWithin(`${app.folder}/${file}`, path))) continue;
      const isFile = mustExist === true || looksLikeFile(path);
      if (kind === "folder") {
        if (isFile)
          yield refusal(
            "file",
            `${subject}, which is not among the app's files. Add it, even if it is empty.`,
          );
      } else if (isWithin(path, "/dev"))
        yield refusal("device", `${subject}, which ${node.name} does not have.`);
      // Debian 13 has none. Docker would leave a folder in /etc, and fail to mount it on an image's file.
      else if (path === "/etc/timezone")
        yield refusal(
          "file",
          `${subject}, which does not exist on ${node.name}. Remove that line and set TZ, or run there: timedatectl show -P Timezone | sudo tee /etc/timezone`,
        );
      else if (isFile) yield refusal("file", `${subject}, which does not exist on ${node.name}.`);
      else yield remark(`${source} does not exist on ${node.name}, so Docker creates it as an empty folder.`);
    }
  }
}

/** Warns of data that an update disconnects, as renaming a volume does. */
export function* checkDroppedData(app: ComposeApp, previous: ComposeApp): Generator<Finding> {
  const dataOf = (version: ComposeApp): Mount[] =>
    version.config.services
      .flatMap((service) => mountsOf(version, service))
      .filter(({ kind, source }) => (kind === "volume" || kind === "folder") && source !== "");
  const current = dataOf(app);
  for (const { source, isReadOnly } of dataOf(previous)) {
    if (!isReadOnly && !current.some((mount) => isWithin(source, mount.source)))
      yield remark(
        `${source} is no longer mounted. Its data stays on the node, but the app will not see it.`,
      );
  }
}

/** Warns of data that a service's new user may be unable to use. Who should own it is the owner's choice. */
export function* checkChangedUsers(app: ComposeApp, previous: ComposeApp): Generator<Finding> {
  for (const service of app.config.services) {
    const old = previous.config.services.find(({ name }) => name === service.name);
    if (old === undefined || old.user === service.user || /^(?:0|root)(?::|$)/.test(service.user)) continue;
    const data = mountsOf(previous, old).filter(({ isReadOnly }) => !isReadOnly);
    if (data.length > 0)
      yield remark(
        `${service.name} gets another user, but the data in ${listed(data.map(({ target }) => target))} keeps its owner. If the service cannot write there, run chown on the node.`,
      );
  }
}
