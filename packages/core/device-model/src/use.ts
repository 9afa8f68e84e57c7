import type { Access } from "@pi-controller/schema";

/** A rule or thermostat that depends on devices. Changing one of them can disable it, or make it act. */
export interface DeviceUse {
  /** Such as "the rule dry-run". */
  readonly label: string;
  readonly rule?: {
    readonly name: string;
    readonly displayName: string | undefined;
    /** The outputs that a sequence switches on for a time. Empty for other rules. */
    readonly runs: readonly string[];
    /** The outputs that it switches off, and leaves off. */
    readonly switchesOff?: readonly string[];
  };
  readonly inputs: readonly string[];
  /** The devices that it sets or blocks. */
  readonly outputs: readonly string[];
  /** The rights that a user needs to change it directly. */
  readonly rights: readonly Access[];
}
