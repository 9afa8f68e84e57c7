import { isDeepStrictEqual } from "node:util";
import type { RuleBlock, RuleBlocks } from "@pi-controller/device-model";

interface Follower {
  update(): void;
  saved(): Promise<void>;
}

/** The blocks of this node's rules. It exists before the devices are loaded, because the rules may start first. */
export class BlockTable implements RuleBlocks {
  /** A rule that blocks nothing is listed with undefined, which tells it from one that was lost. */
  readonly byRule = new Map<string, RuleBlock | undefined>();
  follower: Follower | undefined;

  set(rule: string, block: RuleBlock | undefined): void {
    const isSame = isDeepStrictEqual(this.byRule.get(rule), block);
    this.byRule.set(rule, block);
    if (!isSame) this.follower?.update();
  }

  async saved(): Promise<void> {
    await this.follower?.saved();
  }
}
