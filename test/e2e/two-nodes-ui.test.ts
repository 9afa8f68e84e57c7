// Features: nodes, pins, upgrades, backups, provisioning, power, devices
import { afterAll, beforeAll, describe } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { launchBrowser } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { allConnected, allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { describeDebianUpdates } from "./web-ui/describe-debian-updates.ts";
import { describeOverview } from "./web-ui/describe-overview.ts";
import { describeRememberedLogin } from "./web-ui/describe-remembered-login.ts";
import { describeShutdownPlan } from "./web-ui/describe-shutdown-plan.ts";
import { describeStopPass } from "./web-ui/describe-stop-pass.ts";
import { describeUpdatesPanel } from "./web-ui/describe-updates.ts";
import { describeUpdatesPage } from "./web-ui/describe-upgrades.ts";
import type { TwoNodeUi } from "./web-ui/shared.ts";

describe.skipIf(skipWithout(capabilities.browser))("the web UI of two nodes", () => {
  const cleanup = new Cleanup();
  let ui: TwoNodeUi;

  async function restart(killed: PeerProcess): Promise<PeerProcess> {
    const isFirst = killed === ui.first;
    const other = isFirst ? ui.second : ui.first;
    const peer = cleanup.peer(await killed.again(["--join", other.meshAddress]));
    ui = isFirst ? { ...ui, first: peer } : { ...ui, second: peer };
    await allSee([peer, other], [peer.name, other.name], "alive");
    await allConnected([peer, other]);
    return peer;
  }

  beforeAll(async () => {
    const [first, second] = await startMesh(cleanup, 2);
    ui = { browser: await launchBrowser(cleanup), first, second, restart };
  });
  afterAll(() => cleanup.run());

  describeOverview(() => ui);
  describeUpdatesPage(() => ui);
  describeUpdatesPanel(() => ui);
  describeShutdownPlan(() => ui);
  describeDebianUpdates(() => ui);
  describeRememberedLogin(() => ui);
  describeStopPass(() => ui);
});
