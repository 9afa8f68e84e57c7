import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { becomesMember, createJoinToken, type MeshAccess } from "../../scripts/mesh-setup.ts";
import type { Host } from "./namespaces.ts";
import { allConnected, allSee, type Cleanup, PeerProcess } from "./peer-process.ts";

/** More at once would compete for the CPU on a small machine. */
const STARTED_TOGETHER = 3;

export interface HostPeerOptions {
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Text of a join token, which it finds as if the flasher had put it there. */
  readonly joinToken?: string;
  /** Credentials for the mesh that the peer will join. */
  readonly access?: MeshAccess;
}

/** Starts a peer on a host with an empty data directory, reachable from the host's whole network. */
export async function startOn(
  cleanup: Cleanup,
  host: Host,
  name: string,
  { flags = [], env = {}, joinToken, access }: HostPeerOptions = {},
): Promise<PeerProcess> {
  const directory = cleanup.temporaryDirectory();
  const tokenFile = join(directory, "join-token");
  if (joinToken !== undefined) writeFileSync(tokenFile, joinToken, { mode: 0o600 });
  const peer = await PeerProcess.start({
    name,
    dataDirectory: join(directory, "data"),
    flags: [
      ...["--listen", "0.0.0.0"],
      ...(joinToken === undefined ? [] : ["--join-token-file", tokenFile]),
      ...flags,
    ],
    env,
    wrapper: host.wrapper,
    fetchJson: host.fetchJson,
    ...(access === undefined ? {} : { access }),
  });
  return cleanup.peer(peer);
}

/** Waits until a peer with a join token has been admitted automatically. */
export async function joinsByItself(peer: PeerProcess): Promise<void> {
  await becomesMember((path, init) => peer.request(path, init));
}

/**
 * Starts a peer on each host: the first makes a mesh, the others carry a join token of it and are found by multicast.
 *
 * @returns the peers once each of them sees all alive
 */
export async function startMeshOn(
  cleanup: Cleanup,
  hosts: ReadonlyMap<string, Host>,
  { meshName, ...options }: { readonly meshName: string } & Pick<HostPeerOptions, "env" | "flags">,
): Promise<PeerProcess[]> {
  const [firstEntry, ...others] = hosts;
  if (firstEntry === undefined) throw new Error("There is no host");
  const [firstName, firstHost] = firstEntry;
  const first = await startOn(cleanup, firstHost, firstName, options);
  const access = await first.claim(meshName);
  const joinToken = await createJoinToken((path, init) => first.request(path, init), access);
  const join = async ([name, host]: readonly [string, Host]) => {
    const peer = await startOn(cleanup, host, name, { ...options, joinToken, access });
    await joinsByItself(peer);
    return peer;
  };
  const peers = [first];
  for (let begin = 0; begin < others.length; begin += STARTED_TOGETHER) {
    peers.push(...(await Promise.all(others.slice(begin, begin + STARTED_TOGETHER).map(join))));
  }
  await allSee(peers, [...hosts.keys()], "alive");
  await allConnected(peers);
  return peers;
}
