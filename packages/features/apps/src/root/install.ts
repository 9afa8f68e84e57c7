import { isDeepStrictEqual } from "node:util";
import { type RootAccess, runChecked } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { type ComposeService, imageUsersOf, readComposeOutput, replicasOf } from "../plan/compose-config.ts";
import { listContainers, takeDown } from "./containers.ts";
import { linesOf } from "./docker.ts";
import { inspect, list, readInfo } from "./docker-api.ts";
import { hideStores } from "./hidden-stores.ts";
import { describeImage } from "./images.ts";
import type { InstallTask } from "./inputs.ts";
import { readJson, writeJson } from "./json-files.ts";
import { findNewMounts, giveMountsToOwners } from "./mount-owners.ts";
import { listNetworkUsers } from "./network-users.ts";
import {
  type ComposeConfig,
  changesNetworks,
  createHookOverride,
  createOverride,
  networksWithoutSubnet,
  type Override,
  type OverrideInput,
} from "./override.ts";
import { APP_LABEL, IMAGE_LABEL, placesOf } from "./places.ts";
import { removeOtherRevisions, storeRevision, updateProject } from "./project-files.ts";
import type { Installation, InstallationFile } from "./results.ts";
import { hooksOf, readLayout } from "./revision-facts.ts";
import { resolveApp } from "./sandbox.ts";
import { findFiles } from "./staging.ts";
import { createAppFolder, listInstallations, readInstallation, readMode, writeMode } from "./state.ts";
import { chooseSubnet, isIpv4Network, listRoutes } from "./subnets.ts";
import type { TaskContext } from "./task-context.ts";

interface NetworkDescription {
  readonly Name: string;
  readonly IPAM: { readonly Config: readonly { readonly Subnet?: string }[] | null };
}

/**
 * Writes a revision and its override, and starts nothing. A new app is `held`; any other keeps its mode.
 *
 * @throws MeshError before it changes anything, if Compose refuses the files, an image is missing or the name is taken
 */
export async function install(
  { access, resolved: known }: TaskContext,
  task: InstallTask,
): Promise<Installation> {
  const { avoidNetworks, createsContainers: _creates, kind: _kind, ...settings } = task;
  const { app, copy, digest, web } = task;
  const resolved = known ?? (await resolveApp(access, task));
  const { config: parsed } = readComposeOutput(resolved);
  if (resolved.config === null || parsed === undefined)
    throw new MeshError("INVALID_ARGUMENT", linesOf(resolved.messages).at(-1) ?? "");
  const config = JSON.parse(resolved.config) as ComposeConfig;
  const foreign = (await listContainers(access)).find(
    (container) => container.project === app && !container.app,
  );
  if (foreign !== undefined) {
    const message = `This node already has a Compose project ${app}, with the container ${foreign.name}`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  const last = await readInstallation(access, app);
  const images = await findImages(access, imageUsersOf(parsed), task);
  const subnets = await chooseSubnets(access, config, avoidNetworks, last);
  const filesFolder = await findFiles(access, task);
  const variables = await access.read(`${filesFolder}/.env`);
  const labelled = await list(access, "volume", `${APP_LABEL}=${app}`);
  const otherVolumes = (await list(access, "volume")).filter((name) => !labelled.includes(name));
  const { file, upstreamPort, volumes } = createOverride({
    app,
    config,
    images,
    logDefaults: await findLogDefaults(access),
    otherVolumes,
    subnets,
    variables,
    web,
  });
  const imageIds = Object.fromEntries(Object.entries(images).map(([service, { id }]) => [service, id]));
  const previous = previousOf(last, { digest, imageIds });
  const layout = await readLayout(access, { ...task, volumes }, resolved);
  const installation: Installation = {
    ...settings,
    permanentServices: parsed.services.filter(isPermanent).map(({ name }) => name),
    imageIds,
    volumes,
    subnets,
    upstreamPort,
    previous,
  };

  const places = placesOf(app);
  const newMounts = await findNewMounts(
    access,
    { name: app, folder: places.project, config: parsed },
    images,
    filesFolder,
  );
  const lastFile = await readJson<Override["file"]>(access, places.override);
  if (lastFile !== undefined && changesNetworks(lastFile, file)) {
    const changed = Object.keys(file.networks).filter(
      (key) => !isDeepStrictEqual(lastFile.networks[key] ?? file.networks[key], file.networks[key]),
    );
    await requireUnshared(
      access,
      app,
      changed.flatMap((key) => config.networks?.[key]?.name ?? []),
    );
    await takeDown(access, app);
  }
  await createAppFolder(access, app);
  const mode = await readMode(access, app);
  if (mode === undefined) await writeMode(access, app, { copy, mode: "held" });
  await storeRevision(access, app, digest);
  // Root must not write where running containers can. A change that does not hold the app has no new files for it.
  if (mode === undefined || mode.mode === "held") {
    const earlier = last ?? (await readJson<Installation>(access, places.lastInstallation));
    await updateProject(access, app, digest, earlier?.digest);
    await giveMountsToOwners(access, places.project, newMounts);
  }
  await runChecked(access, "ln", [
    "--symbolic",
    "--force",
    "--no-target-directory",
    places.gate,
    places.gateLink,
  ]);
  await writeJson(access, places.override, await hideStores({ access, folder: places.folder }, config, file));
  const hookOverride = createHookOverride({ config, images });
  if (hookOverride !== undefined) await access.write(places.hookOverride, hookOverride, 0o600);
  await writeJson(access, places.plainOverride, plainOverride(installation, file));
  const stored: InstallationFile = { ...installation, layout, hooks: hooksOf(parsed) };
  await writeJson(access, places.installation, stored);
  await runChecked(access, "sync", [places.revisions, places.folder]);
  await removeOtherRevisions(access, app, [digest, previous?.digest ?? digest]);
  return installation;
}

function isPermanent(service: ComposeService): boolean {
  return replicasOf(service) > 0 && ["always", "unless-stopped"].includes(service.restart ?? "");
}

async function findLogDefaults(access: RootAccess): Promise<NonNullable<OverrideInput["logDefaults"]>> {
  return {
    driver: (await readInfo<{ readonly LoggingDriver: string }>(access)).LoggingDriver,
    // Docker does not report the driver's options.
    isLimited: ((await access.read("/etc/docker/daemon.json")) ?? "").includes('"max-size"'),
  };
}

/** Docker cannot replace a network that is in use, and Compose would go on with the old one. */
async function requireUnshared(access: RootAccess, app: string, networks: readonly string[]): Promise<void> {
  const user = (await listNetworkUsers(access, app)).find(
    ({ isRunning, network }) => isRunning && networks.includes(network),
  );
  if (user === undefined) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The network ${user.network} cannot be changed while ${user.app ?? user.name} uses it. Stop that first`,
  );
}

function previousOf(
  last: Installation | undefined,
  next: Installation["previous"],
): Installation["previous"] {
  if (last === undefined) return null;
  const version = { digest: last.digest, imageIds: last.imageIds };
  return isDeepStrictEqual(version, next) ? last.previous : version;
}

async function findImages(
  access: RootAccess,
  users: readonly ComposeService[],
  { images }: InstallTask,
): Promise<OverrideInput["images"]> {
  const found: Record<string, OverrideInput["images"][string]> = {};
  for (const { image, name: service } of users) {
    const reference = images[service] ?? image;
    const description = reference === undefined ? undefined : await describeImage(access, reference);
    if (description === undefined) {
      throw new MeshError("FAILED_PRECONDITION", `This node does not have the image of service ${service}`);
    }
    const { Config, Id } = description;
    found[service] = { id: Id, volumes: Object.keys(Config?.Volumes ?? {}), user: Config?.User };
  }
  return found;
}

/** A network keeps its subnet, because Docker cannot change that of an existing one. */
async function chooseSubnets(
  access: RootAccess,
  config: ComposeConfig,
  avoid: readonly string[],
  last: Installation | undefined,
): Promise<Installation["subnets"]> {
  const existing = await inspect<NetworkDescription>(access, "network", await list(access, "network"));
  const subnetsOf = ({ IPAM }: NetworkDescription): string[] =>
    (IPAM.Config ?? []).flatMap(({ Subnet }) => Subnet ?? []);
  const taken = [
    ...avoid,
    ...(await listRoutes(access)),
    ...existing.flatMap(subnetsOf),
    ...Object.values(config.networks ?? {}).flatMap(
      ({ ipam }) => ipam?.config?.flatMap(({ subnet }) => subnet ?? []) ?? [],
    ),
    ...(await listInstallations(access)).flatMap(({ subnets }) => Object.values(subnets)),
  ].filter(isIpv4Network);
  const subnets: Record<string, string> = {};
  for (const name of networksWithoutSubnet(config)) {
    const current = existing
      .filter(({ Name }) => Name === name)
      .flatMap(subnetsOf)
      .find(isIpv4Network);
    const subnet = current ?? last?.subnets[name] ?? chooseSubnet(name, taken);
    subnets[name] = subnet;
    taken.push(subnet);
  }
  return subnets;
}

interface OverriddenService {
  readonly labels?: Readonly<Record<string, string>>;
  readonly volumes?: readonly { readonly type: string }[];
}

/** Reduces our override to what plain Compose needs to run the same images on the same data. It outlives the package. */
function plainOverride({ app, imageIds }: Installation, file: Override["file"]): object {
  const services = Object.entries<OverriddenService>(file.services).map(
    ([name, { labels, volumes = [] }]): [string, object] => [
      name,
      {
        image: imageIds[name],
        pull_policy: "never",
        labels: { [IMAGE_LABEL]: labels?.[IMAGE_LABEL] },
        volumes: volumes.filter(({ type }) => type === "volume"),
      },
    ],
  );
  // With other labels, a newer Compose would offer to recreate the volumes.
  return { name: app, services: Object.fromEntries(services), volumes: file.volumes };
}
