// Fails if the built web UI or manual uses something that one of the promised browsers lacks. The bundlers rewrite new syntax, but
// not functions, regular expressions or most of CSS. It reads their output, so it covers libraries too.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import compatData from "@mdn/browser-compat-data" with { type: "json" };
import type { BrowserName, Identifier } from "@mdn/browser-compat-data";
import { BROWSERS } from "../../ui/browsers.ts";
import { ANY_CLASS, readScript, readStyles } from "./features.ts";

/** Style that is only a refinement, or means nothing on a touch screen. */
const REFINEMENTS =
  /^css\.\w+\.(cursor|overflow-anchor|resize|scrollbar-width|selection|-webkit-tap-highlight-color)\b/;

/** Uses that are safe although the check cannot see that: the feature, and text that is near it. */
const EXCEPTIONS: readonly (readonly [path: string, near: RegExp])[] = [
  // These libraries have a fallback: Preact, yaml and xterm.js.
  ["api.Document.moveBefore", /\.moveBefore&&/],
  ["javascript.regular_expressions.lookbehind_assertion", /try\{\w+=RegExp\(|`g`\)\}catch/],
  ["api.Window.cancelIdleCallback", /IdleCallback.*cancelIdleCallback/],
  ["api.OffscreenCanvas", /_optionsService/],
  // The terminal, whose guide names newer browsers.
  ["api.Document.adoptedStyleSheets", /adoptedStyleSheets/],
];

/** Such as `array.tosorted`, from the name of a module of core-js or from an assignment. */
const polyfilled = new Set(
  readFileSync(join(import.meta.dirname, "../../ui/src/polyfills.ts"), "utf8")
    .toLowerCase()
    .replaceAll(/-|\.prototype/g, "")
    .match(/\w+\.\w+(?=\.js"| \?\?=)/g),
);

const featureAt = (path: string): Identifier | undefined =>
  path.split(".").reduce<Identifier | undefined>((at, key) => at?.[key], compatData as unknown as Identifier);

/** The web has so many classes that nearly every name of a method is in one of them, so only the common ones count. */
const COMMON_CLASS =
  /^javascript|\.(AbortSignal|Blob|Document|Element|Headers|HTML\w*Element|Node|ReadableStream|Response|URL\w*)\./;

/** Methods that the page or its libraries have on other classes. */
const NAMESAKES = /\.(move|resize|take|toArray|translate)$/;

/** The paths of the common classes' members, by `ANY_CLASS` and name. */
const membersByName = Map.groupBy(
  ["javascript.builtins", "api"]
    .flatMap((group) =>
      Object.entries(featureAt(group) ?? {}).flatMap(([type, members]) =>
        Object.keys(members).map((name) => `${group}.${type}.${name}`),
      ),
    )
    .filter((path) => COMMON_CLASS.test(path) && !NAMESAKES.test(path)),
  (path) => ANY_CLASS + path.slice(path.lastIndexOf(".") + 1),
);

function browsersWithout(path: string): string[] {
  const support = featureAt(path)?.__compat?.support;
  return BROWSERS.filter((target) => {
    const [, name = "", version] = /(\D+)(.+)/.exec(target) ?? [];
    const statements = [support?.[name === "ios" ? "safari_ios" : (name as BrowserName)] ?? []].flat();
    const release = (text: unknown) => Number(String(text).replace("≤", ""));
    return !statements.some(
      ({ alternative_name, flags, prefix, version_added, version_removed = Infinity }) =>
        !(alternative_name ?? flags ?? prefix) &&
        release(version_added) <= Number(version) &&
        release(version_removed) > Number(version),
    );
  });
}

/** @param file its path in the build. The polyfills run before the scripts in `assets/`, and before no others */
export function unsupportedIn(file: string, code: string): string[] {
  const isMissing = (path: string): boolean => {
    const name = path.replace("_static", "").toLowerCase().split(".").slice(-2).join(".");
    if (REFINEMENTS.test(path) || (file.startsWith("assets/") && polyfilled.has(name))) return false;
    return browsersWithout(path).length > 0;
  };
  return (file.endsWith(".css") ? readStyles(code) : readScript(code)).flatMap(({ offset, paths }) => {
    const known = paths
      .flatMap((path) => membersByName.get(path) ?? path)
      .filter((path) => featureAt(path)?.__compat);
    const [path] = known;
    if (path === undefined || !known.every(isMissing)) return [];
    const near = code.slice(Math.max(0, offset - 60), offset + 20);
    if (EXCEPTIONS.some(([excepted, context]) => excepted === path && context.test(near))) return [];
    return [`${file}: ${path} is not in ${browsersWithout(path).join(", ")}: ${near}`];
  });
}

/** Checks the scripts and styles in a directory, and the script inside its `index.html`. */
export function unsupportedInBuild(directory: string): string[] {
  const read = (file: string) => readFileSync(join(directory, file), "utf8");
  const inline = /<script>(.*?)<\/script>/s.exec(read("index.html"))?.[1] ?? "";
  const files = globSync("**/*.{css,js}", { cwd: directory });
  return [
    ...unsupportedIn("index.html", inline),
    ...files.flatMap((file) => unsupportedIn(file, read(file))),
  ];
}

if (import.meta.main) {
  const problems = unsupportedInBuild(process.argv[2] ?? "");
  if (problems.length > 0) {
    console.error(
      [...problems, "Avoid each, test for it with `in` or @supports, or add it to ui/src/polyfills.ts."].join(
        "\n",
      ),
    );
    process.exitCode = 1;
  }
}
