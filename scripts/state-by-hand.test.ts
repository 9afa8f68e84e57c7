import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { checkoutFiles } from "./mutation/targets.ts";
import { repositoryRoot } from "./processes.ts";

const FEATURES = "packages/features/";
/** Commands and root actions do not run in the peer. */
const NOT_IN_PEER = /\.(test|fixture)\.ts$|\/(cli|root|testing)\//;
const WRITES_FILE = /\b(writePrivateFile|(write|append)File(Sync)?|createWriteStream)\(/;

/** The modules that write something other than a state file, and what that is. */
const EXCEPTIONS = {
  "backups/src/clusters/cluster-file.ts": "an unpacked backup",
  "backups/src/targets/copy-target.ts": "backups on a target",
  "backups/src/targets/folder/folder-target.ts": "backups on a target",
  "backups/src/targets/verify.ts": "a probe on a target",
  "clusters/src/templates/node-files.ts": "a manifest for the root helper",
  "images/src/spool.ts": "an upload in progress",
  "jobs/src/directories/own-archives.ts": "an archive that is being restored",
  "jobs/src/files/input-files.ts": "empty markers, named by hash",
  "jobs/src/files/text-files.ts": "long texts that never change, named by hash",
  "jobs/src/history/recovery.ts": "the marker of a lost database",
  "jobs/src/runner/child-launcher.ts": "files that are shared with a run's processes",
  "kubernetes/src/driver/device-sockets.ts": "the marker beside a pod's socket",
  "locks/src/storage/journal-storage.ts": "a journal",
  "provisioning/src/upgrade-command.ts": "a notice in /run, which the installer prints",
  "upgrades/src/updates/apt-keys.ts": "APT's keyring",
};

it("no feature writes its state by hand instead of through context.state", () => {
  const writers = checkoutFiles()
    .filter((path) => path.startsWith(FEATURES) && path.endsWith(".ts") && !NOT_IN_PEER.test(path))
    .filter((path) => WRITES_FILE.test(readFileSync(join(repositoryRoot, path), "utf8")))
    .map((path) => path.slice(FEATURES.length));
  expect(writers.toSorted()).toEqual(Object.keys(EXCEPTIONS));
});
