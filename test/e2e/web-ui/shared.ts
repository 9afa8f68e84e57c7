// What the modules in this folder share. A test leaves the peers running, under their names, and without an emergency stop.
import type { Browser } from "playwright-core";
import type { PeerProcess } from "../../support/peer-process.ts";

export interface OneNodeUi {
  readonly browser: Browser;
  readonly peer: PeerProcess;
}

export interface TwoNodeUi {
  readonly browser: Browser;
  readonly first: PeerProcess;
  readonly second: PeerProcess;
  /** Starts a killed peer again, and waits until both are connected. Later tests get the new process. */
  readonly restart: (killed: PeerProcess) => Promise<PeerProcess>;
}
