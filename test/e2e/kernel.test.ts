// Features: pins, sensors, machine
import { describe, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectKernelTestsPass, SOFTWARE_PWM_TESTS } from "../kernel/run-tests.ts";

/** Its drivers wait for real conversion times, so it gets a guest and a time limit of its own. */
const SENSOR_TESTS = "test/kernel/sensors.kernel.test.ts";

describe.skipIf(skipWithout(capabilities.kernel))(
  "under a kernel with GPIO, I2C, SPI and PWM interfaces",
  () => {
    it("all pin and bus tests pass", () =>
      expectKernelTestsPass([`--exclude=${SENSOR_TESTS}`, `--exclude=${SOFTWARE_PWM_TESTS}`]));

    it("all sensor tests pass", () => expectKernelTestsPass([SENSOR_TESTS]));
  },
);
