import { readFileSync } from "node:fs";

const CLAIMS_MARK = "<!-- claims: each line is the name of a test -->";

/** The claims in docs/security.md about what a stolen card does not allow. */
export function claimsOfSecurity(): string[] {
  const text = readFileSync(new URL("../../docs/security.md", import.meta.url), "utf8");
  const [, after = ""] = text.split(CLAIMS_MARK);
  const [list = ""] = after.trimStart().split("\n\n");
  return list
    .split(/^- /m)
    .slice(1)
    .map((claim) => claim.trim().replace(/[;.]$/, ""));
}
