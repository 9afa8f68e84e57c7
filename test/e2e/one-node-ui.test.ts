// Features: nodes, devices, machine, provisioning, jobs, locks, flags, logs, signatures, problems, power, images, deployments
import { afterAll, beforeAll, describe } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { launchBrowser } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { describeInstallDialog } from "./web-ui/describe-install.ts";
import { describeJobsPage } from "./web-ui/describe-jobs.ts";
import { describeLoginPage } from "./web-ui/describe-login.ts";
import { describeManual } from "./web-ui/describe-manual.ts";
import { describeNodePages } from "./web-ui/describe-nodes.ts";
import { describePhoneLayout } from "./web-ui/describe-phone.ts";
import { describeResourcePage } from "./web-ui/describe-resource-page.ts";
import { describeSignaturesPage } from "./web-ui/describe-signatures.ts";
import { describeLocksAndTerminal } from "./web-ui/describe-tools.ts";
import type { OneNodeUi } from "./web-ui/shared.ts";

describe.skipIf(skipWithout(capabilities.browser))("the web UI of one node", () => {
  const cleanup = new Cleanup();
  let ui: OneNodeUi;
  beforeAll(async () => {
    const [peer] = await startMesh(cleanup, 1);
    ui = { browser: await launchBrowser(cleanup), peer };
  });
  afterAll(() => cleanup.run());

  describeLoginPage(() => ui);
  describePhoneLayout(() => ui);
  describeNodePages(() => ui);
  describeInstallDialog(() => ui);
  describeJobsPage(() => ui);
  describeLocksAndTerminal(() => ui);
  describeResourcePage(() => ui);
  describeSignaturesPage(() => ui);
  describeManual(() => ui);
});
