// `npm run test:kubernetes -- --kubeconfig FILE`: tests a running cluster for the Kubernetes features that we need.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

const { values } = parseArgs({ options: { kubeconfig: { type: "string" } } });
const file = values.kubeconfig === undefined ? undefined : resolve(values.kubeconfig);
if (file === undefined || !existsSync(file)) {
  console.error(
    `${file === undefined ? "" : `File not found: ${file}. `}Usage: npm run test:kubernetes -- --kubeconfig FILE
FILE is a kubeconfig as K3s writes it. The tests create a namespace in that cluster, and delete it afterwards.`,
  );
  process.exit(2);
}
const config = ["--config", "test/kubernetes/vitest.config.ts", "--configLoader", "native"];
const { status } = spawnSync(process.execPath, ["node_modules/vitest/vitest.mjs", "run", ...config], {
  cwd: join(import.meta.dirname, ".."),
  stdio: "inherit",
  env: { ...process.env, TEST_KUBECONFIG: file },
});
process.exit(status ?? 1);
