import type { PendingUpdate } from "../../contract/debian.ts";

export interface AptPlan {
  readonly updates: readonly (PendingUpdate & { readonly architecture: string })[];
  readonly keptBack: readonly string[];
}

/** `Inst NAME [OLD] (NEW LABEL:RELEASE/SUITE, ... [ARCHITECTURE])`, from `pkgSimulate::Describe` in apt. */
const INSTALL = /^Inst (\S+) (?:\[(\S+)\] )?\((\S+) (.*?) ?\[([\w-]+)\]\)/gm;
const KEPT_BACK = /^The following packages have been kept back:\n((?: .*\n)+)/m;

/** Reads the output of `apt-get upgrade --simulate` in the C locale. */
export function readPlan(output: string): AptPlan {
  const updates = Array.from(
    output.matchAll(INSTALL),
    ([, name = "", from, to = "", sources = "", architecture = ""]) => ({
      name,
      from: from ?? null,
      to,
      isSecurity: /\bsecurity\b/i.test(sources),
      architecture,
    }),
  );
  return { updates, keptBack: KEPT_BACK.exec(output)?.[1]?.match(/\S+/g) ?? [] };
}
