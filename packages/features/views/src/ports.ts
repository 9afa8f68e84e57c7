import type { FeatureContext } from "@pi-controller/feature";
import type { DeviceLookup } from "./checks.ts";
import type { manifest } from "./manifest.ts";

export type ViewsContext = Pick<
  FeatureContext<typeof manifest>,
  | "calls"
  | "clock"
  | "documents"
  | "evidence"
  | "logger"
  | "now"
  | "random"
  | "signatures"
  | "state"
  | "trust"
>;

export interface ViewsPorts {
  readonly deviceOf: DeviceLookup;
  /** The hash of the key of the tablet to which this node has given a code. */
  readonly keyOfCode: (code: string) => string | undefined;
}

export interface ViewsComponents extends ViewsContext, ViewsPorts {
  /** Called after a view or tablet has changed. */
  readonly onChange: () => void;
}
