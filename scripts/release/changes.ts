// Turns the changelog into the plain text that nodes show as what is new.
import type { ReleaseChanges } from "../../packages/features/upgrades/src/contract/updates.ts";

const CUT = "\n\nThe changelog in the manual has the rest.";

/**
 * The sections whose headings start with a version, in the changelog's order.
 *
 * @param fits whether a list is small enough. Lines are dropped from the end until it is
 */
export function changesOf(
  changelog: string,
  fits: (changes: readonly ReleaseChanges[]) => boolean,
): ReleaseChanges[] {
  const changes: ReleaseChanges[] = [];
  for (const section of changelog.split(/^## /m).slice(1)) {
    const [, version, body = ""] = /^(\d[\w.+~-]*).*\n([^]*)/.exec(section) ?? [];
    if (version === undefined) continue;
    const whole = { version, text: plainText(body) };
    if (fits([...changes, whole])) {
      changes.push(whole);
      continue;
    }
    const lines = whole.text.split("\n");
    while (lines.length > 1) {
      lines.pop();
      const cut = [...changes, { version, text: lines.join("\n").trimEnd() + CUT }];
      if (fits(cut)) return cut;
    }
    break;
  }
  return changes;
}

/** Removes the markup of links, headings and bold text, and joins the lines of each paragraph or list item. */
function plainText(markdown: string): string {
  return markdown
    .replace(/<!--[^]*?-->/g, "")
    .replace(/(?<=\S)\n +(?![-*] |\d+\. )(?=\S)/g, " ")
    .replace(/\[([^\]]*)\]\([^)]*\)/g, "$1")
    .replace(/\*\*([^]+?)\*\*/g, "$1")
    .replace(/^#+ /gm, "")
    .trim();
}
