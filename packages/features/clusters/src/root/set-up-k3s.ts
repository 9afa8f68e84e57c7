import type { RootAccess, SourceFile } from "@pi-controller/hosts";
import { removeUnit, UNIT_FOLDER } from "@pi-controller/hosts";
import {
  configuredToken,
  DATA_FOLDER,
  IMAGES_FOLDER,
  installedRecord,
  ownRecord,
  PROGRAM,
  roles,
  SETTINGS,
  unitOf,
  writeRecord,
} from "@pi-controller/hosts/k3s";
import type { K3sConfiguration, K3sFiles } from "../contract/k3s-schemas.ts";
import { pinsCachedImages } from "../survey/k3s-version.ts";
import { installCommands } from "./k3s-commands.ts";
import { unitText } from "./k3s-unit.ts";

/** If this file exists, K3s records in it which archives it has imported. Otherwise it imports them at every start. */
const IMPORT_CACHE = `${IMAGES_FOLDER}/.cache.json`;

/** Copies only the missing files, and deletes the previous version's images, which K3s would load at every start. */
export async function installK3s(access: RootAccess, files: K3sFiles): Promise<void> {
  const previous = await ownRecord(access);
  const { version, program, images } = files;
  const record = {
    version,
    sha256: program.sha256,
    imagesFileName: images?.fileName ?? null,
    imagesSha256: images?.sha256 ?? null,
  };
  await writeRecord(access, { ...record, complete: false });
  await copyUnlessThere(access, program, PROGRAM, 0o755);
  await installCommands(access);
  if (images !== null) {
    await copyUnlessThere(access, images, `${IMAGES_FOLDER}/${images.fileName}`, 0o644);
    if (pinsCachedImages(version)) await access.write(IMPORT_CACHE, "", 0o644);
    else await access.remove(IMPORT_CACHE);
  }
  const old = previous?.imagesFileName ?? null;
  if (old !== null && old !== images?.fileName) await access.remove(`${IMAGES_FOLDER}/${old}`);
  await writeRecord(access, { ...record, complete: true });
}

async function copyUnlessThere(
  access: RootAccess,
  { path, sha256 }: SourceFile,
  target: string,
  mode: number,
) {
  const { stdout } = await access.run("sha256sum", [target], { timeoutMs: 120_000 });
  if (!stdout.startsWith(`${sha256} `)) await access.copyIn({ path, sha256 }, target, mode);
}

/** Writes the configuration and the unit, and removes the unit of the other role if there is one. */
export async function configureK3s(access: RootAccess, configuration: K3sConfiguration): Promise<void> {
  await installedRecord(access);
  const kept = configuration.keepToken === true ? await configuredToken(access) : "";
  await access.write(SETTINGS, settingsText({ ...configuration, token: kept || configuration.token }), 0o600);
  const { clusterInit, role } = configuration;
  if (clusterInit) await removeHalfMadeEtcd(access);
  for (const other of roles.filter((one) => one !== role)) await removeUnit(access, unitOf(other));
  await access.write(`${UNIT_FOLDER}/${unitOf(role)}`, unitText(role), 0o644);
}

/**
 * At its start, a server migrates its data from SQLite to etcd and then renames the old database. After an interrupted
 * migration it would silently start with an empty etcd (k3s-io/k3s issue 3231).
 */
async function removeHalfMadeEtcd(access: RootAccess): Promise<void> {
  const folder = `${DATA_FOLDER}/server/db`;
  if (await access.exists(`${folder}/state.db`)) await access.remove(`${folder}/etcd`);
}

/** Renders `config.yaml`, whose keys are K3s' flags. JSON values are valid YAML, so they need no other quoting. */
export function settingsText(configuration: K3sConfiguration): string {
  const { role, nodeName, nodeIp, nodeLabels, joinUrl, token } = configuration;
  const settings: Readonly<Record<string, unknown>> = {
    "node-name": nodeName,
    "node-ip": nodeIp,
    "flannel-iface": configuration.flannelInterface ?? null,
    "node-label": Object.entries(nodeLabels).map(([key, value]) => `${key}=${value}`),
    server: joinUrl,
    token,
    ...(role === "server" ? serverSettings(configuration) : {}),
  };
  return Object.entries(settings)
    .filter(([, value]) => value !== null && value !== false && !(Array.isArray(value) && value.length === 0))
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`)
    .join("");
}

function serverSettings(configuration: K3sConfiguration): Readonly<Record<string, unknown>> {
  return {
    "cluster-init": configuration.clusterInit,
    "tls-san": configuration.tlsNames,
    "cluster-cidr": configuration.clusterCidr,
    "service-cidr": configuration.serviceCidr,
    "flannel-backend": configuration.flannelBackend,
    disable: configuration.disable,
  };
}
