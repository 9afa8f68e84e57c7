import type { Cleanup } from "../../support/peer-process.ts";
import type { BuiltRelease } from "../build-release.ts";

export interface RecorderContext extends BuiltRelease {
  readonly commit: string;
  readonly cleanup: Cleanup;
}
