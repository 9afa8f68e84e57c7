// Features: jobs
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { helperClient } from "@pi-controller/hosts/helper";
import { jobActions } from "@pi-controller/jobs/root";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { Cleanup } from "../support/peer-process.ts";

/** Gives the helper a socket without systemd. */
const PRELOAD = `import { Server } from "node:net";
  const { listen } = Server.prototype;
  Server.prototype.listen = function () { return listen.call(this, process.env.SOCKET, () => console.log()); };`;

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

it("the bundled root helper checks the argument of an action", async () => {
  const directory = cleanup.temporaryDirectory();
  const socket = join(directory, "helper.sock");
  const helper = spawn(
    process.execPath,
    ["--import", `data:text/javascript,${PRELOAD}`, join(bundleDirectory, "helper.mjs")],
    {
      env: { LISTEN_FDS: "1", SOCKET: socket },
    },
  );
  onTestFinished(() => void helper.kill());
  await once(helper.stdout, "data");
  // Invalid, so that nothing happens to this computer.
  await expect(helperClient(jobActions, { socket }).settleRun("no id")).rejects.toThrow("Invalid run id");
});
