// Fields that the types of release 0.3.0 had. They were optional, so a program that reads them still compiles and works.
import type { Rule, SessionStatus } from "@pi-controller/schema";

export interface SplitRules {
  /** @deprecated Never set: `rules` is complete. */
  laterRules?: Rule[] | undefined;
  /** @deprecated Never set: `rules` is complete. */
  extraRules?: Rule[] | undefined;
}

export interface SplitScope {
  /** @deprecated Never set: `scope` is complete. */
  laterScope?: Rule[] | undefined;
  /** @deprecated Never set: `scope` is complete. */
  extraScope?: Rule[] | undefined;
}

export type ReleasedSessionStatus = Omit<SessionStatus, "principal"> & {
  principal: (NonNullable<SessionStatus["principal"]> & SplitRules) | null;
};

type WithItems<List, Fields> = List extends { items: (infer Item)[] }
  ? Omit<List, "items"> & { items: (Item & Fields)[] }
  : List & Fields;

/** Adds these fields to the output of a procedure that had them. */
export type Released<Name, Output> = Name extends "roles.list" | "roles.put"
  ? WithItems<Output, SplitRules>
  : Name extends "api-tokens.create" | "api-tokens.list"
    ? WithItems<Output, SplitScope>
    : Output;
