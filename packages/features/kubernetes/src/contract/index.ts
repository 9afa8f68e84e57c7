import { i2cDevice, spiDevice } from "./bus-devices.ts";
import { gpioPin } from "./gpio-pin.ts";
import { gpioQuota } from "./gpio-quota.ts";
import { pwmController } from "./pwm-controller.ts";

export type { I2cDeviceSpec, SpiDeviceSpec } from "./bus-devices.ts";
export type { Condition } from "./fields.ts";
export type { GpioPinSpec } from "./gpio-pin.ts";
export type { ClaimVerdict, GpioQuotaSpec, QuotaObject } from "./gpio-quota.ts";
export { collectionPath, GROUP, type ResourceKind, VERSION } from "./kind.ts";
export type { PwmControllerSpec } from "./pwm-controller.ts";
export { gpioPin, gpioQuota, i2cDevice, pwmController, spiDevice };

/** The kinds that hold a pin or a device on a node. */
export const claimKinds = [gpioPin, pwmController, i2cDevice, spiDevice] as const;
export const resourceKinds = [...claimKinds, gpioQuota] as const;
