// What this browser shows at the UI's base address.
import { withStorage } from "./storage.ts";

export const HOME = "/home";
export const OVERVIEW = "/overview";

/** One proxy may serve several meshes, each under its own path. */
const keyOf = (name: string): string => `${name}:${document.baseURI}`;

export function hasChosenHome(): boolean {
  return withStorage((storage) => storage.getItem(keyOf("starts-at-home"))) === "true";
}

export function chooseHome(isChosen: boolean): void {
  withStorage((storage) => storage.setItem(keyOf("starts-at-home"), String(isChosen)));
}

/** The start page also depends on the user's rights, and the next visit cannot wait for the session to find those out. */
export function rememberStartPage(path: string): void {
  withStorage((storage) => storage.setItem(keyOf("start-page"), path));
}

export function lastStartPage(): string {
  return withStorage((storage) => storage.getItem(keyOf("start-page"))) ?? OVERVIEW;
}
