import { execFileSync } from "node:child_process";
import { PeerProcess } from "../../support/peer-process.ts";
import { type RecordedData, recordedPath, unpackData } from "../releases.ts";
import { Player, startPeers } from "../session.ts";
import { type RecorderContext, scriptOf } from "./recorder.ts";
import { recordSteps } from "./steps.ts";

/** Also writes `data.tar.gz`. */
export async function recordData({ cleanup, commit, program }: RecorderContext): Promise<RecordedData> {
  const { made, found } = scriptOf(commit, "data.json");
  const started = await startPeers(cleanup, { count: 1, program });
  const player = new Player(cleanup, started);
  for (const step of made) await player.play(step);
  const [first] = started.peers;
  if (first === undefined) throw new Error("One peer was started");
  await first.kill("SIGTERM");
  const archive = recordedPath(commit, "data.tar.gz");
  execFileSync("tar", ["--create", "--gzip", "--file", archive, "--directory", first.dataDirectory, "."]);
  const again = async () => {
    const options = {
      name: "pi-a",
      dataDirectory: unpackData(cleanup, commit),
      flags: ["--no-mdns"],
      program,
    };
    const opened = cleanup.peer(await PeerProcess.start(options));
    return new Player(cleanup, { peers: [opened], names: new Map(player.names) });
  };
  const names = Object.fromEntries([...player.names].filter(([name]) => !name.startsWith("pi-a-")));
  const at = new Date().toISOString();
  return { at, names, made, found: await recordSteps(found, [await again(), await again()]) };
}
