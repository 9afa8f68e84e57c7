import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repositoryRoot } from "../processes.ts";
import { dashboardFile } from "./dashboard.ts";
import { allMetrics } from "./metrics.ts";

const read = (file: string): string => readFileSync(join(repositoryRoot, file), "utf8");
const names = allMetrics.map(({ name }) => name);

function undeclaredIn(text: string): string[] {
  const found = text.match(/\bpicontroller_\w*[a-z]\b/g) ?? [];
  return found.filter(
    (name) => !names.includes(name) && !names.includes(name.replace(/_(bucket|sum|count)$/, "")),
  );
}

it("lists every metric that the product declares, once", () => {
  const files = globSync("{packages,peer}/**/*.ts", {
    cwd: repositoryRoot,
    exclude: ["**/node_modules", "**/dist", "**/*.test.ts", "packages/core/feature/src/metrics.ts"],
  });
  const declaring = files.map(read).filter((text) => text.includes("defineMetrics("));
  expect(declaring.length).toBeGreaterThan(5);
  expect(declaring.flatMap(undeclaredIn)).toEqual([]);
  expect(new Set(names).size).toBe(names.length);
});

it("finds only declared metrics in the dashboard, the alert rules and the guide", () => {
  const texts = [dashboardFile(), read("docs/monitoring/alerts.yml"), read("docs/guides/prometheus.md")];
  expect(texts.flatMap(undeclaredIn)).toEqual([]);
});
