import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

/** For a user-supplied cluster; only `npm run test:kubernetes` uses it. */
export default defineConfig({
  root: fileURLToPath(new URL("../..", import.meta.url)),
  test: {
    name: "kubernetes",
    include: ["test/kubernetes/*.kubernetes.ts"],
    testTimeout: 60_000,
    hookTimeout: 60_000,
  },
});
