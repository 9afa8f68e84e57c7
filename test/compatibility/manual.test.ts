import { existsSync, readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { manualUrl } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { uiDirectory } from "../../scripts/build-ui.ts";
import { uncorrected } from "./corrected.ts";
import { recording } from "./releases.ts";

/** Whether the built site has the page and heading. */
function exists(url: URL): boolean {
  return (
    existsSync(url) && (url.hash === "" || readFileSync(url, "utf8").includes(` id="${url.hash.slice(1)}"`))
  );
}

it("every link of the latest release into the manual still has a target", () => {
  const site = pathToFileURL(uiDirectory).href;
  const missing = recording("manual.json").filter((place) => !exists(new URL(manualUrl(site, place))));
  expect(uncorrected(missing)).toEqual([]);
});
