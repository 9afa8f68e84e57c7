import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type { Page } from "playwright-core";
import { expect } from "vitest";

const source = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/**
 * Checks the page as currently rendered, in its colours and size, against axe-core's default rules (the automatable parts
 * of WCAG A and AA, and best practices).
 */
export async function expectAccessible(page: Page, step: string): Promise<void> {
  if (await page.evaluate<boolean>('typeof axe === "undefined"')) await page.evaluate(`${source}; undefined`);
  const violations = await page.evaluate<string[]>(
    `axe.run(document, { resultTypes: ["violations"] }).then(({ violations }) =>
       violations.map(({ id, nodes }) => id + ": " + nodes.slice(0, 3).map(({ target }) => target.join(" ")).join(", ")))`,
  );
  expect(violations, `axe-core on ${step}`).toEqual([]);
}
