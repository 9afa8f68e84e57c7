import { expect, it } from "vitest";
import { fillScript } from "./install-script.ts";

it("substitutes values only on the script's variable lines", () => {
  const script = "#!/bin/sh\nmember=\nmade=0\necho member=$member\n";
  expect(fillScript(script, { member: "https://[fd99::1]:8080 $& $(reboot)", made: "12" })).toBe(
    "#!/bin/sh\nmember='https://[fd99::1]:8080 $& $(reboot)'\nmade='12'\necho member=$member\n",
  );
});

it("rejects a value with a quote, or a script without the variable", () => {
  expect(() => fillScript("member=\n", { member: "a'; reboot" })).toThrow("quotation marks");
  expect(() => fillScript("member=\n", { other: "a" })).toThrow("no line for other");
});
