import type { DeviceInfo } from "@pi-controller/device-model";
import type { Severity, Topic } from "../contract/index.ts";

export interface Description {
  readonly topic: Topic;
  readonly severity: Severity;
  readonly title: string;
  readonly text: string;
  /** See `Alert.page`. */
  readonly page?: string | undefined;
  /** Events of one type with the same subject are reported once. Without one, each event is. */
  readonly subject?: readonly (string | number)[] | undefined;
}

export interface Names {
  readonly node: (id: string) => string;
  /** The events of pins have the ids of devices, and those of devices have their names. */
  readonly device: (id: string) => DeviceInfo | undefined;
  readonly deviceCalled: (name: string) => DeviceInfo | undefined;
}

/** @returns undefined if this event needs no alert */
export type Describe = (facts: Facts) => Description | undefined;

export interface Facts extends Pick<Names, "device" | "deviceCalled"> {
  /** The name of the node that the event is about. */
  readonly node: string;
  /** A field of the event's data, or "". */
  readonly field: (name: string) => string;
  /** The number of the period in which the event happened, for subjects that may be reported again. */
  readonly period: (lengthMs: number) => number;
}
