// Compares a project's containers with the app that its files would give. They differ if the files were edited since, or
// depend on the owner's shell. The app could then start on other data, and a failed adoption could not be reversed.
import { posix } from "node:path";
import { isDeepStrictEqual } from "node:util";
import * as z from "zod";
import type { ComposeService } from "../plan/compose-config.ts";
import { type ComposeApp, type Finding, refusal, remark } from "../plan/facts.ts";
import { mountsOf } from "../plan/mounts.ts";
import type { ForeignContainer, ForeignProject } from "../root/foreign-project.ts";
import type { Adoption } from "../root/inputs.ts";
import { anonymousVolumeKey } from "../root/override.ts";

/** A container's mount, and the source that the app has for it. */
interface MountPair {
  readonly target: string;
  readonly from: string;
  readonly to: string;
  readonly isAnonymous: boolean;
  readonly isSame: boolean;
}

const text = z.string().transform((value) => value.replaceAll("$$", "$"));
const settingsSchema = z.object({
  environment: z.record(z.string(), text.nullable()).default({}),
  command: z.array(text).nullish(),
  entrypoint: z.array(text).nullish(),
});

/** @param volumes the names of all volumes on the node. @returns findings that may contain secrets */
export function planAdoption(
  app: ComposeApp,
  found: ForeignProject,
  volumes: readonly string[],
): { adoption: Adoption; findings: Finding[] } {
  const { composeFiles, folder, isNew, project } = found;
  const findings = [
    remark(
      `The project ${project} stays in ${folder}, with its images and data. Its containers are recreated, so files outside their mounts are lost.`,
    ),
  ];
  const pairs: MountPair[] = [];
  const containers = found.containers.flatMap((container) => {
    const { id, image, imageId, isRunning, service: name } = container;
    const service = app.config.services.find((each) => each.name === name);
    if (service === undefined) {
      findings.push(
        refusal(
          "file",
          `The project's files have no active service ${name}. Enable its profile, or remove its container.`,
        ),
      );
      return [];
    }
    const mounts = pairMounts(app, found, service, container);
    const differences = [
      ...differingSettings(app, found, service, container),
      ...mounts.filter(({ isSame }) => !isSame).map(({ target }) => `the mount at ${target}`),
    ];
    if (differences.length > 0)
      findings.push(
        refusal(
          "file",
          `The container of ${name} differs from the project's files in ${differences.join(", ")}. Put your shell's variables into .env, write ~ as a full path, and run docker compose up -d in ${folder}.`,
        ),
      );
    if (!isRunning) findings.push(remark(`${name} is not running now, and will be started.`));
    pairs.push(...mounts.filter(({ isSame }) => isSame));
    const anonymousVolumes = Object.fromEntries(
      mounts.filter(({ isAnonymous }) => isAnonymous).map(({ from, target }) => [target, from]),
    );
    return [{ id, image, imageId, isRunning, service: name, anonymousVolumes }];
  });
  const renames = found.volumes.flatMap(({ inode, isShared, name: from }) => {
    const to = pairs.find((pair) => pair.from === from)?.to ?? from;
    if (to === from) return [];
    const isTaken = volumes.includes(to) || pairs.some((pair) => pair.to === to && pair.from !== from);
    findings.push(
      isShared || isTaken
        ? refusal(
            "name",
            `The volume ${from} cannot become ${to}, because ${isShared ? "another container uses it" : "that name is taken"}.`,
          )
        : remark(`The volume ${from} becomes ${to}, with its data.`),
    );
    return [{ from, to, inode }];
  });
  return { adoption: { project, folder, composeFiles, isNew, containers, renames }, findings };
}

function differingSettings(
  app: ComposeApp,
  found: ForeignProject,
  service: ComposeService,
  container: ForeignContainer,
): string[] {
  const settings = settingsSchema.parse(service);
  const wanted = Object.entries(settings.environment).flatMap(([name, value]) =>
    value === null ? [] : [`${name}=${value.replaceAll(app.folder, () => found.folder)}`],
  );
  const variables = [
    ...wanted.filter((entry) => !container.environment.includes(entry)),
    // Docker's client adds its own proxy settings.
    ...container.environment.filter(
      (entry) =>
        entry.includes("=") &&
        !/^\w+_proxy=/i.test(entry) &&
        ![...wanted, ...container.imageEnvironment].includes(entry),
    ),
  ];
  const hasTwin = found.containers.some(
    ({ image, imageId }) => image === container.image && imageId !== container.imageId,
  );
  return [
    ...(hasTwin || (service.image ?? container.image) !== container.image ? ["its image"] : []),
    ...(["command", "entrypoint"] as const)
      .filter((key) => settings[key]?.length && !isDeepStrictEqual(settings[key], container[key]))
      .map((key) => `its ${key}`),
    ...new Set(variables.map((entry) => `the variable ${entry.replace(/=.*/s, "")}`)),
  ];
}

function pairMounts(
  app: ComposeApp,
  { folder, project }: ForeignProject,
  service: ComposeService,
  container: ForeignContainer,
): MountPair[] {
  const declared = mountsOf(app, service);
  const targets = new Set([...declared, ...container.mounts].map(({ target }) => posix.resolve("/", target)));
  return [...targets].flatMap((target): MountPair[] => {
    const isHere = (mount: { readonly target: string }): boolean =>
      posix.resolve("/", mount.target) === target;
    const from = container.mounts.find(isHere)?.source ?? "";
    const mount = declared.find(isHere);
    const key = service.volumes.find(isHere)?.source ?? "";
    const pair = { target, from, isAnonymous: false };
    const named = app.config.volumes[key]?.name;
    if (named !== undefined)
      return [{ ...pair, to: named, isSame: [named, `${project}_${key}`].includes(from) }];
    if (mount?.path !== undefined)
      return [
        { ...pair, to: from, isSame: posix.resolve(folder, mount.source) === posix.resolve("/", from) },
      ];
    // An inherited mount is compared in the service that declares it.
    if (mount === undefined && service.volumes_from.length > 0) return [];
    const to = `${app.name}_${anonymousVolumeKey(service.name, mount?.target ?? target)}`;
    return [{ ...pair, to, isAnonymous: true, isSame: from === to || /^[0-9a-f]{64}$/.test(from) }];
  });
}
