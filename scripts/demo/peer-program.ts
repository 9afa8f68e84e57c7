// The entry point of the demo's peer. It loads a member's code first, so that it does not stall for that while serving,
// and then waits until the demo has prepared its data directory.
import { once } from "node:events";
import { isTrial } from "../../peer/src/backup-trial/temporary-peer.ts";
import "../../peer/src/create-peer.ts";
import "../../peer/src/member/stage.ts";
import "../../peer/src/unclaimed/stage.ts";

// The channel of a peer that tests a backup leads to the peer that has started it, and not to the demo.
if (process.channel !== undefined && !isTrial()) {
  // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- process is an EventEmitter
  await once(process, "message");
  process.on("disconnect", () => process.exit(1));
  // Otherwise a peer with invalid settings would never exit.
  process.channel.unref();
}
await import("../../peer/src/main.ts");
