// Features: pins
import { describe, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectKernelTestsPass, SOFTWARE_PWM_TESTS } from "../kernel/run-tests.ts";

describe.skipIf(skipWithout(capabilities.kernel))("under a kernel with a GPIO interface", () => {
  it("all software PWM tests pass", () => expectKernelTestsPass([SOFTWARE_PWM_TESTS]));
});
