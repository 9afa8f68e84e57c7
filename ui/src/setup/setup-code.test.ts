import { describe, expect, it } from "vitest";
import { codeOfFragment, readSetupCode } from "./setup-code.ts";

const code = "ABCDE-FGH01-JKMNP-QRSTV";

describe("readSetupCode", () => {
  it.each([
    code,
    "abcde fgh01 jkmnp qrstv",
    "ABCDEFGHOLJKMNPQRSTV",
    " abcde–fghoi–jkmnp–qrstv\n",
    `http://192.168.1.20:8080/#setup=${code}`,
    `https://pi-a.local/#a=b&setup=${code}`,
  ])("accepts %j", (text) => {
    expect(readSetupCode(text)).toEqual({ state: "complete", code });
  });

  it("reports how many characters have been entered", () => {
    expect(readSetupCode("ABCDE-FG")).toMatchObject({ state: "incomplete", problem: "7 of 20 characters" });
    expect(readSetupCode(`${code}9`)).toMatchObject({ problem: "21 of 20 characters" });
    expect(readSetupCode(" - ")).toEqual({ state: "empty" });
  });

  it("reports an invalid character", () => {
    expect(readSetupCode("ABCDU")).toMatchObject({ problem: "Set-up codes do not contain “U”" });
    expect(readSetupCode("ABCD💥")).toMatchObject({ problem: "Set-up codes do not contain “💥”" });
  });
});

describe("codeOfFragment", () => {
  it("finds the set-up code in a fragment, and ignores other fragments", () => {
    expect(codeOfFragment(`#setup=${code}`)).toBe(code);
    expect(codeOfFragment(`#x=1&setup=${code}&y=2`)).toBe(code);
    expect(codeOfFragment("#main")).toBeNull();
    expect(codeOfFragment("")).toBeNull();
  });
});
