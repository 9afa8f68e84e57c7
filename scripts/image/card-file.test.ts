import { describe, expect, it } from "vitest";
import { readCardSettings } from "../../peer/src/card/card-settings.ts";
import { newCardFile, withSetupCode } from "./card-file.ts";

describe("the card's settings file", () => {
  it("has a set-up code, and examples that are valid when uncommented", () => {
    const { text, setupCode } = newCardFile();
    expect(readCardSettings(Buffer.from(text))).toMatchObject({
      problems: [],
      settings: { setupCode: { value: setupCode } },
    });
    const filledIn = text
      .replaceAll(/^#(?=[a-z ]+)(?!.*\.\.\.)/gm, "")
      .replace(/^ (?:Settings|Lines).*$/gm, "");
    const { settings, problems } = readCardSettings(Buffer.from(filledIn));
    expect(problems).toEqual([]);
    expect(settings).toMatchObject({
      name: { value: "pi-kitchen" },
      wifi: { value: { name: "My network" } },
    });
  });

  it("gets a set-up code only if it has none", () => {
    const added = withSetupCode(Buffer.from("name: pi-a"), "my.yaml");
    expect(added).toMatchObject({
      hostName: "pi-a",
      text: `name: pi-a\r\nsetup-code: ${added.setupCode}\r\n`,
    });
    expect(withSetupCode(Buffer.from(added.text), "my.yaml")).toEqual(added);
    // Its line is there without a code, and all lines are indented.
    const { text } = withSetupCode(Buffer.from("\n  setup-code:\n  name: pi-a\n"), "my.yaml");
    expect(readCardSettings(Buffer.from(text))).toMatchObject({
      problems: [],
      settings: { name: { value: "pi-a" }, setupCode: {} },
    });
  });

  it("is rejected with a list of all invalid lines", () => {
    const make = () => withSetupCode(Buffer.from("name: a b\ntime-server: c/d\n"), "my.yaml");
    expect(make).toThrow(/^my\.yaml, line 1: name: .*\nmy\.yaml, line 2: time-server: /);
  });
});
