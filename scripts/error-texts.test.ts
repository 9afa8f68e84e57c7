// Error messages change between releases, so code must decide by an error's code or fields, or by a node's capabilities.
// This finds the comparisons of messages. It goes by names, and so misses a message that was copied to a variable of another name.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repositoryRoot } from "./processes.ts";

const SOURCES = "{packages/*,packages/*/*,peer,ui}/src/**/*.{ts,tsx}";
const TEST_CODE = /\.(test|fixture)\.tsx?$|\/testing\/|contract-suite/;

/** The files that may read a message, by the reason. */
const ALLOWED: Readonly<Record<string, readonly string[]>> = {
  "A library or another program has made the message, and gives no code": [
    "packages/core/access/src/oidc/provider.ts",
    "packages/core/cli-kit/src/parse-words.ts",
    "packages/core/hosts/src/k3s/k3s-state.ts",
    "packages/core/hosts/src/ssh/connect.ts",
    "packages/core/hosts/src/ssh/keys/openssh-key.ts",
    "packages/core/kube/src/pod-diagnosis.ts",
    "packages/core/mesh/src/libp2p/create-node.ts",
    "packages/core/mesh/src/libp2p/dial-plan.ts",
    "packages/core/schema/src/network-errors.ts",
    "packages/features/alerts/src/transports/email.ts",
    "packages/features/apps/src/node/images.ts",
    "packages/features/apps/src/plan/file-checks.ts",
    "packages/features/apps/src/root/hooks.ts",
    "packages/features/apps/src/root/transfer.ts",
    "packages/features/backups/src/format/age.ts",
    "packages/features/backups/src/targets/s3/s3-errors.ts",
    "packages/features/clusters/src/kube/kube-nodes.ts",
    "packages/features/clusters/src/templates/refused-manifests.ts",
    "packages/features/deployments/src/operator/apply-errors.ts",
    "packages/features/deployments/src/operator/workload-health.ts",
    "packages/features/deployments/src/store/valkey/valkey-store.ts",
    "packages/features/kubernetes/src/driver/stalled-rollout-reporter.ts",
    "packages/features/kubernetes/src/wiring/scheduler-waker.ts",
    "packages/features/kubernetes/src/wiring/workload-placer.ts",
    "packages/features/sensors/src/linux/linux-driver.ts",
  ],
  "The same process has made the message": [
    "packages/core/access/src/tokens/jwt-logins.ts",
    "packages/core/schema/src/issue-messages.ts",
    "packages/core/schema/src/node-name.ts",
    "packages/features/apps/src/cli/arguments.ts",
    "packages/features/clusters/src/survey/file-system.ts",
    "packages/features/clusters/src/survey/find-obstacles.ts",
    "ui/src/identity/identity.ts",
  ],
  "A client only words its output by it": [
    "packages/cli/src/connection/advice.ts",
    "packages/core/operations/src/contract/index.ts",
    "packages/features/deployments/src/cli/texts.ts",
    "ui/src/logs/log-lines.tsx",
  ],
};

const MESSAGE = String.raw`\b(message\b|detail\b|errorMessage\(\w+\)|String\(error\))`;
const COMPARISON = new RegExp(
  [
    String.raw`${MESSAGE}(\.toLowerCase\(\))?\??\.(includes|startsWith|endsWith|match|search|indexOf)\(`,
    String.raw`(\.(test|exec|includes|has)|switch )\(\s*[\w.?]*${MESSAGE}(?!\??\.)`,
    String.raw`(?<!typeof [\w.?]*)${MESSAGE} [!=]==\s+("[^"]|\x60|[A-Z])`,
  ].join("|"),
);

it("no source decides by the text of another node's error", () => {
  const found = globSync(SOURCES, { cwd: repositoryRoot })
    .filter((file) => !TEST_CODE.test(file))
    .filter((file) => COMPARISON.test(readFileSync(join(repositoryRoot, file), "utf8")));
  const advice = "Use the error's code or reason, or list the file with its reason";
  expect(found.sort(), advice).toEqual(Object.values(ALLOWED).flat().sort());
});

it.each([
  'message.startsWith("unknown field")',
  'field === "direct" && message === "unknown field"',
  "error.message !== UNKNOWN_LOGIN",
  "NOT_KNOWN.includes(error.message)",
  "/^Invalid device/.test(errorMessage(error))",
  'problem.detail?.includes("older")',
  "switch (error.message) {",
])("the check for error texts finds %s", (source) => {
  expect(source).toMatch(COMPARISON);
});
