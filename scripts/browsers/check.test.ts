import { expect, it } from "vitest";
import { buildUi, uiDirectory } from "../build-ui.ts";
import { unsupportedIn, unsupportedInBuild } from "./check.ts";

it.each([
  ["lookbehind_assertion", "assets/a.js", "RegExp(`(?<!a)b`)"],
  ["lookbehind_assertion", "assets/a.js", "new RegExp(`${a}(?<=b)`)"],
  ["lookbehind_assertion", "assets/a.js", "/(?<=a)b/.test(c)"],
  ["unicodeSets", "assets/a.js", "RegExp(`[a--b]`,`v`)"],
  ["Array.fromAsync", "assets/a.js", "Array.fromAsync(a)"],
  ["Promise.try", "assets/a.js", "globalThis.Promise.try(a)"],
  ["URL.parse_static", "assets/a.js", "URL.parse(a)"],
  ["Set.union", "assets/a.js", "a.union(b)"],
  ["Iterator.map", "assets/a.js", "a.values().map(b)"],
  ["requestSubmit", "assets/a.js", "a.requestSubmit()"],
  ["structuredClone", "assets/a.js", "structuredClone(a)"],
  ["requestIdleCallback", "assets/a.js", "window.requestIdleCallback(a)"],
  ["Navigator.wakeLock", "assets/a.js", "navigator.wakeLock.request()"],
  ["toSpliced", "sw.js", "a.toSpliced(1,1)"],
  ["timeout_static", "index.html", "AbortSignal.timeout(1)"],
  ["selectors.has", "assets/a.css", "@supports (top:0){a{top:0}}a:has(b){top:0}"],
  ["color-mix", "assets/a.css", "a{color:color-mix(in srgb,var(--a),red)}"],
  ["subgrid", "assets/a.css", "a{grid-template-columns:subgrid}"],
  ["at-rules.container", "assets/a.css", "@container (min-width:1px){a{top:0}}"],
  ["units_dynamic", "assets/a.css", "a{height:45dvh}"],
])("finds %s in %s: %s", (feature, file, code) => {
  expect(unsupportedIn(file, code)).toEqual([expect.stringContaining(`${feature} is not in`)]);
});

it.each([
  ["assets/a.js", "a.toSpliced(1,1).with(0,AbortSignal.timeout(1))"],
  ["assets/a.js", "Object.values(a).map(b).at(-1)"],
  ["assets/a.js", "navigator.wakeLock?.request()"],
  ["assets/a.js", "`wakeLock`in navigator&&navigator.wakeLock.request()"],
  ["assets/a.js", "typeof structuredClone==`function`&&structuredClone(a)"],
  ["assets/a.css", "@supports selector(:has(*)){a:has(b){top:0}}"],
  ["assets/a.css", "a{-webkit-user-select:none;user-select:none}"],
])("accepts in %s: %s", (file, code) => {
  expect(unsupportedIn(file, code)).toEqual([]);
});

it("the web UI and the manual use nothing that a promised browser lacks", { timeout: 300_000 }, async () => {
  await buildUi();
  expect(unsupportedInBuild(uiDirectory)).toEqual([]);
});
