import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeJoinToken } from "./acts.ts";
import { type Cleanup, joinByToken, PeerProcess } from "./peer-process.ts";

/** Starts a new node, and lets it join a member's mesh with a token. */
export async function joinNode(cleanup: Cleanup, member: PeerProcess, name: string): Promise<PeerProcess> {
  const directory = cleanup.temporaryDirectory();
  const file = join(directory, "join-token");
  writeFileSync(file, (await makeJoinToken(member)).token, { mode: 0o600 });
  const flags = ["--no-mdns", "--join-token-file", file];
  const peer = cleanup.peer(await PeerProcess.start({ name, dataDirectory: join(directory, name), flags }));
  await joinByToken(member, peer);
  peer.useAccess(member.access);
  return peer;
}
