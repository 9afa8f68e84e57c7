import { describeExpanderContract } from "../testing/expander-contract.ts";
import { simulatedExpanders } from "./simulated-expanders.ts";

for (const chip of ["mcp23017", "pcf8574"] as const) {
  const expander = { chip, bus: 1, address: 0x20 };
  describeExpanderContract("the simulated", expander, () => {
    const driver = simulatedExpanders();
    return { driver, control: driver.control(expander) };
  });
}
