// A program that tests the folder in its first argument as a backup target, and prints "passed" or the problem.
import { errorMessage } from "@pi-controller/runtime";
import { openTarget } from "../../packages/features/backups/src/targets/open-target.ts";
import { testTarget } from "../../packages/features/backups/src/targets/verify.ts";

try {
  await testTarget(await openTarget({ kind: "folder", place: process.argv[2] ?? "" }), "test");
  console.log("passed");
} catch (error) {
  console.log(errorMessage(error));
}
