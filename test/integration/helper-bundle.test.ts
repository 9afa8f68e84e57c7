// Features: jobs
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { join } from "node:path";
import { helperClient } from "@pi-controller/hosts/helper";
import { jobActions } from "@pi-controller/jobs/root";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { Cleanup } from "../support/peer-process.ts";

/** Gives the helper a socket without systemd, and makes it exit in an orderly way when its input ends. */
const PRELOAD = `import { Server } from "node:net";
  const { listen } = Server.prototype;
  Server.prototype.listen = function () { return listen.call(this, process.env.SOCKET, () => console.log()); };
  process.stdin.resume().on("end", () => process.exit());`;

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

it("the bundled root helper evaluates only the set of actions that is called", async () => {
  const directory = cleanup.temporaryDirectory();
  const socket = join(directory, "helper.sock");
  const helper = spawn(
    process.execPath,
    ["--import", `data:text/javascript,${PRELOAD}`, join(bundleDirectory, "helper.js")],
    {
      env: { LISTEN_FDS: "1", NODE_V8_COVERAGE: directory, SOCKET: socket },
    },
  );
  onTestFinished(() => void helper.kill());
  await once(helper.stdout, "data");
  // Invalid, so that nothing happens to this computer.
  await expect(helperClient(jobActions, { socket }).settleRun("no id")).rejects.toThrow("Invalid run id");
  helper.stdin.end();
  await once(helper, "exit");

  const [report = ""] = globSync(join(directory, "coverage-*.json"));
  const { result } = JSON.parse(readFileSync(report, "utf8")) as Profiler.TakePreciseCoverageReturnType;
  const functions = result.flatMap((script) => script.functions);
  const callsOf = (name: string) => functions.find((each) => each.functionName === name)?.ranges[0]?.count;
  expect(callsOf("defineRootActions")).toBe(1);
  // The constructor of all schemas and checks; see deferred-schemas.ts.
  expect(callsOf("deferred")).toBeLessThan(200);
});
