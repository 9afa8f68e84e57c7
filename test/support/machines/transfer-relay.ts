// A program that serves one relay for an app's data, as a peer does during a move, and prints the offer as JSON.
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { TransferListener } from "../../../packages/features/apps/src/transfer/listener.ts";
import { twoPassRelay } from "../../../packages/features/apps/src/transfer/relay.ts";

const transfers = new TransferListener({ clock: systemClock(), logger: silentLogger }, { port: 0 });
const relay = twoPassRelay();
// The test holds the app before the transfer begins.
relay.held.resolve();
const { offer } = await transfers.open(relay);
process.stdout.write(`${JSON.stringify(offer)}\n`);
process.stdin.resume().once("end", () => process.exit());
