import { createReadStream } from "node:fs";
import { decodePrivateKey, openRemoteFolder, SshConnection, type SshTarget } from "@pi-controller/hosts/ssh";
import { type CopyTarget, type TargetSettings, wrongField } from "./copy-target.ts";

const SSH_PORT = 22;
const MAX_PORT = 65_535;
/** An optional `ssh://` or `sftp://` and user, then the host, which is in brackets if it is an IPv6 address. */
const SERVER = /^(?:(?:ssh|sftp):\/\/)?(?:(?<user>[^/:]+)@)?(?:\[(?<ipv6>[^\]]+)\]|(?<host>[^\s/:@[\]]+))/;
/** `/folder` or `:port/folder`; or as with scp, `:/folder` or `:folder`. */
const PATH = /^(?:(?::(?<port>\d+):?|:)?(?<absolute>\/.*)|:(?!\d+$)(?<relative>[^/:@]+(?:\/.*)?))$/;

/** A folder on another machine, reached through an account with a shell or with SFTP only. */
export async function sshTarget(settings: TargetSettings): Promise<CopyTarget> {
  const { hostKey, passphrase, privateKey, targetPassword: password } = settings;
  const { folder, ...server } = sshPlace(settings);
  if (hostKey === undefined) throw wrongField("hostKey", "must be the fingerprint of the server's host key");
  if (!privateKey && password === undefined) {
    throw wrongField("targetPassword", "enter a password, or choose a private key");
  }
  const connect = () => SshConnection.open(server, { password, privateKey, passphrase }, hostKey);
  const remote = await openRemoteFolder(connect, folder);
  return {
    write: (name, content) => remote.write(name, [content], content.length),
    writeFile: (name, { bytes, path }) => remote.write(name, contentOf(path), bytes),
    read: (name, range) => remote.read(name, range),
    list: (subfolder) => remote.list(subfolder),
    hashOf: (name, bytes) => remote.hashOf(name, bytes),
    sizeOf: (name) => remote.sizeOf(name),
    remove: (name) => remote.remove(name),
    close: () => remote.close(),
  };
}

/** Opens the file only when it is read, so that a transfer that never starts leaves nothing open. */
async function* contentOf(path: string): AsyncGenerator<Uint8Array> {
  yield* createReadStream(path);
}

/**
 * Replaces the key and its passphrase by the decrypted key. The settings are sealed anyway, and the passphrase may protect
 * other keys too.
 *
 * @throws MeshError INVALID_ARGUMENT naming `privateKey` or `passphrase`
 */
export async function sshSettingsToStore({
  passphrase,
  ...settings
}: TargetSettings): Promise<TargetSettings> {
  if (settings.kind !== "ssh" || !settings.privateKey) return settings;
  return { ...settings, privateKey: await decodePrivateKey(settings.privateKey, passphrase) };
}

/**
 * Splits a target's address into server and folder. The folder is taken as typed, without any URL decoding.
 *
 * @throws MeshError INVALID_ARGUMENT naming `place` or `userName`
 */
export function sshPlace({ place, userName }: TargetSettings): SshTarget & { readonly folder: string } {
  const server = SERVER.exec(place);
  const { host, ipv6, user } = server?.groups ?? {};
  const { absolute, port = SSH_PORT, relative } = PATH.exec(place.slice(server?.[0].length))?.groups ?? {};
  const address = host ?? ipv6;
  const path = absolute ?? relative;
  if (address === undefined || path === undefined || /^[a-z]+:\/\//.test(place.replace(/^(ssh|sftp):/, ""))) {
    throw wrongField("place", "must be a host and a folder, such as nas.local/backups");
  }
  if (Number(port) < 1 || Number(port) > MAX_PORT) {
    throw wrongField("place", `must have a port from 1 to ${MAX_PORT}`);
  }
  const name = userName ?? user;
  if (name === undefined) throw wrongField("userName", "must be the user to log in as");
  return { address, port: Number(port), userName: name, folder: folderOf(path) };
}

/** Sessions start in the home directory, so `~` becomes `.`. The `./` also keeps a name from being read as an option. */
function folderOf(path: string): string {
  const home = /^\/?~(?=\/|$)/;
  if (home.test(path)) return path.replace(home, ".");
  return path.startsWith("/") ? path : `./${path}`;
}
