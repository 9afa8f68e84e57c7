// Exports for other packages' tests: the contracts, and the adapters that need a real kernel to be tested.

export { linuxExpanders } from "../expanders/linux-expanders.ts";
export type { ExpanderControl } from "../expanders/simulated-expanders.ts";
export { gpiodDriver } from "../gpio/gpiod/gpiod-driver.ts";
export { threadSwitcher } from "../gpio/gpiod/thread-switcher.ts";
export { linuxI2c } from "../i2c/linux-i2c.ts";
export { DaemonSocket } from "../pigpio/daemon-socket.ts";
export { checkNotPulsing, DmaSwitcher } from "../pigpio/dma-switcher.ts";
export { PigpioConnection } from "../pigpio/pigpio-connection.ts";
export { pigpioGpio } from "../pigpio/pigpio-gpio.ts";
export { pigpioPwm } from "../pigpio/pigpio-pwm.ts";
export { command as pigpioCommand, type Report as PigpioReport } from "../pigpio/wire.ts";
export { simulatedPwm } from "../pwm/simulated-pwm.ts";
export { softwarePwm } from "../pwm/software-pwm.ts";
export { sysfsPwm } from "../pwm/sysfs-pwm.ts";
export { timerSwitcher } from "../pwm/timer-switcher.ts";
export { linuxSpi } from "../spi/linux-spi.ts";
export { describeExpanderContract } from "./expander-contract.ts";
export { piPulls } from "./gpio/gpio-bench.ts";
export { describeGpioDriverContract } from "./gpio-driver-contract.ts";
export { trip, uptimeMs, watchOf } from "./guard-contract.ts";
export { describeI2cDriverContract } from "./i2c-contract.ts";
export { describePwmDriverContract } from "./pwm-contract.ts";
export { SimulatedGuard } from "./simulated-guard.ts";
export { describeSpiDriverContract } from "./spi-contract.ts";
