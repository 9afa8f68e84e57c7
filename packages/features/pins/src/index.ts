export { reservationsCollection, stopsCollection } from "./collections.ts";
export * from "./mesh/index.ts";
export type {
  AlarmKind,
  GpioEvents,
  GpioEventType,
  PinOwnerComponents,
  PinOwnerOptions,
} from "./owner/components.ts";
export { createPinOwner } from "./owner/create-pin-owner.ts";
export type { MachineTime } from "./owner/leases/machine-time.ts";
export type { OwnerService } from "./owner/owner-service.ts";
export type { OwnedReservation, OwnGpio, PinOwner, PinWrite, WriteResult } from "./owner/pin-owner.ts";
export type { Seal } from "./owner/records/sealing.ts";
export { StoredAtStart } from "./owner/records/stored-at-start.ts";
export type { ChangeBatch, ChangeFeed } from "./owner/reporting/change-feed.ts";
export { pinProcedures } from "./procedures.ts";
export { AgreedSettings } from "./settings/agreed-settings.ts";
export { firstSettings, putFirstSettings } from "./settings/first-settings.ts";
export type { GpioUseCases } from "./use-cases.ts";
