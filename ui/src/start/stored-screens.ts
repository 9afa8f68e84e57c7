// The first screens of the last visit, in local storage. The entry exists only during a login that outlives the browser, so
// that a shared computer keeps nothing.
import type { SessionStatus } from "@pi-controller/schema";
import { withStorage } from "./storage.ts";

/** One proxy may serve several meshes, each under its own path. */
const KEY = `first-screens:${document.baseURI}`;
/** Home, the Devices page and a few views. */
const MAX_SCREENS = 5;

export interface StoredScreen {
  readonly address: string;
  /** From `audienceOf`. */
  readonly audience: string;
  readonly markup: string;
}

/** Erases the screens, and decides whether new ones are stored. */
export function resetScreens(storesScreens: boolean): void {
  withStorage((storage) => (storesScreens ? storage.setItem(KEY, "[]") : storage.removeItem(KEY)));
}

export function storesScreens(): boolean {
  return readScreens() !== undefined;
}

/** Who may see a screen: this user, with these rights, on this node, in this build of the page. */
export function audienceOf({ node, principal }: SessionStatus): string {
  const build = document.querySelector("script[type=module]")?.getAttribute("src");
  return JSON.stringify([build, node, principal?.userId, principal?.rules]);
}

/** The screen for the current address. */
export function storedScreen(): StoredScreen | undefined {
  return readScreens()?.find(({ address }) => address === window.location.href);
}

/** Stores the screen for the current address, if this login stores any, and drops those of another audience. */
export function storeScreen(audience: string, markup: string): void {
  const address = window.location.href;
  const others = readScreens()?.filter((each) => each.audience === audience && each.address !== address);
  if (others === undefined) return;
  const screens = [{ address, audience, markup }, ...others].slice(0, MAX_SCREENS);
  withStorage((storage) => storage.setItem(KEY, JSON.stringify(screens)));
}

function readScreens(): StoredScreen[] | undefined {
  const screens = parsed(withStorage((storage) => storage.getItem(KEY)));
  return Array.isArray(screens) ? screens : undefined;
}

/** @returns undefined unless the text is JSON */
export function parsed(text: string | null | undefined): unknown {
  try {
    return JSON.parse(text ?? "");
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
