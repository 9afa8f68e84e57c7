import type { Page } from "playwright-core";
import { expect } from "vitest";

interface Manifest {
  readonly start_url: string;
  readonly scope: string;
  readonly display: string;
  readonly icons: readonly { readonly src: string; readonly sizes: string }[];
}

/**
 * Checks what a phone needs to install the page as an app: a manifest that Chromium accepts, and icons of the stated sizes.
 *
 * @param home the URL that the app must open, with a trailing `/`
 */
export async function expectInstallable(page: Page, home: string): Promise<void> {
  const devTools = await page.context().newCDPSession(page);
  const { url, errors, data = "{}" } = await devTools.send("Page.getAppManifest");
  await devTools.detach();
  expect({ url, errors }).toEqual({ url: `${home}manifest.webmanifest`, errors: [] });
  const { start_url: start, scope, display, icons } = JSON.parse(data) as Manifest;
  expect([new URL(start, url).href, new URL(scope, url).href, display]).toEqual([home, home, "standalone"]);
  expect(icons.map(({ sizes }) => sizes)).toEqual(expect.arrayContaining(["192x192", "512x512"]));
  const appleIcon = await page.evaluate<string>('document.querySelector("link[rel=apple-touch-icon]").href');
  for (const { src, sizes } of [...icons, { src: appleIcon, sizes: "180x180" }]) {
    const png = await (await page.request.get(new URL(src, url).href)).body();
    // A PNG's header has its width and height at these offsets.
    expect(`${png.readUInt32BE(16)}x${png.readUInt32BE(20)}`, src).toBe(sizes);
  }
}
