// Reads and edits a Raspberry Pi's config.txt. Our settings are in marked blocks at the end, where they override earlier lines.
// Source: Raspberry Pi documentation, "config.txt" (conditional filters) and "Device Trees, overlays, and parameters".

const BEGIN = "# Begin of Pi-Controller's interface settings";
const END = "# End of Pi-Controller's interface settings";
const BLOCK = new RegExp(`^${BEGIN}\\r?\\n([^]*?)^${END}(?:\\r?\\n|$)`, "m");
/** Ends the scope of the previous overlay, whose parameters would hide the board's parameters of the same name. */
const END_OF_OVERLAY = "dtoverlay=";

/** The model filters, and the names in the device tree of the boards that they select. */
const MODEL_FILTERS: Readonly<Record<string, RegExp>> = {
  pi0: /Pi Zero/,
  pi0w: /Pi Zero (2 )?W/,
  pi02: /Pi Zero 2/,
  pi2: /Pi 2 /,
  pi3: /(Pi|Module) 3/,
  "pi3+": /(Pi|Module) 3 .*Plus/,
  cm3: /Module 3/,
  "cm3+": /Module 3 .*Plus/,
  pi4: /(Pi|Module) 4/,
  pi400: /Pi 400/,
  cm4: /Module 4(?!S)/,
  cm4s: /Module 4S/,
  pi5: /(Pi|Module) 5/,
  pi500: /Pi 500/,
  cm5: /Module 5/,
};

export function matchesFilter(model: string, filter: string): boolean {
  return MODEL_FILTERS[filter]?.test(model) ?? false;
}

export interface Line {
  readonly text: string;
  /** Such as `line 4 of /boot/firmware/config.txt`. */
  readonly place: string;
}

/**
 * The settings that the firmware may apply on a board, in order and without comments. Those are not certain whose section
 * depends on anything but the model, such as a serial number or a pin's level.
 *
 * @param model as written in the device tree, such as `Raspberry Pi 4 Model B Rev 1.4`
 */
export function applicableLines(
  lines: readonly Line[],
  model: string,
): readonly (Line & { readonly isCertain: boolean })[] {
  let [isForModel, isNone, isCertain] = [true, false, true];
  return lines.flatMap(({ place, text: whole }) => {
    const [text] = settingLines(whole);
    if (text === undefined) return [];
    const filter = /^\[(.*)\]/.exec(text)?.[1]?.toLowerCase();
    if (filter === undefined) return isForModel && !isNone ? { text, place, isCertain } : [];
    if (filter === "all") [isForModel, isNone, isCertain] = [true, false, true];
    else if (filter === "none") isNone = true;
    // A model filter replaces the previous one, but filters of different kinds add up.
    else if (/^(pi|cm)\d/.test(filter)) isForModel = matchesFilter(model, filter);
    else isCertain = false;
    return [];
  });
}

/** The settings that the firmware is certain to apply. See `applicableLines`. */
export function effectiveLines(text: string, model: string): readonly string[] {
  const lines = text.split("\n").map((line) => ({ text: line, place: "" }));
  return applicableLines(lines, model).flatMap((line) => (line.isCertain ? line.text : []));
}

/** Splits the file into the user's text and the settings in our block. */
export function splitBlock(text: string): { readonly userText: string; readonly block: readonly string[] } {
  const block = settingLines(BLOCK.exec(text)?.[1] ?? "").filter((line) => line !== END_OF_OVERLAY);
  return { userText: text.replace(BLOCK, ""), block };
}

/** Appends the block of interface settings to the user's text. */
export function withBlock(userText: string, block: readonly string[], model: string): string {
  if (block.length === 0) return userText;
  // As the first line about overlays, it would stop the firmware from loading a HAT's overlay.
  const followsOverlay = effectiveLines(userText, model).some((line) => line.startsWith("dtoverlay="));
  return withLinesAtEnd(userText, [
    BEGIN,
    ...(followsOverlay ? [END_OF_OVERLAY] : []),
    ...block.toSorted((one, other) => Number(isOverlay(one)) - Number(isOverlay(other))),
    END,
  ]);
}

/** Appends lines outside any filter section. Keeps the file's line endings. */
export function withLinesAtEnd(userText: string, added: readonly string[]): string {
  // An included file can end inside a section.
  const lastFilter = settingLines(userText).findLast((line) => /^(\[|include\s)/.test(line));
  // [all] is outside the block, so that lines which the user adds below keep their meaning when the block moves.
  const lines = lastFilter === undefined || lastFilter.startsWith("[all]") ? added : ["[all]", ...added];
  const lineEnd = userText.includes("\r\n") ? "\r\n" : "\n";
  const separator = userText === "" || userText.endsWith("\n") ? "" : lineEnd;
  return userText + separator + lines.map((line) => line + lineEnd).join("");
}

function isOverlay(line: string): boolean {
  return line.startsWith("dtoverlay=");
}

function settingLines(text: string): readonly string[] {
  return text
    .split("\n")
    .map((line) => line.replace(/#.*/, "").trim())
    .filter((line) => line !== "");
}
