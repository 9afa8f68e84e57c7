import { describe, expect, it } from "vitest";
import { isOwnPath, providerErrorOfFragment, providerErrorText } from "./provider-answer.ts";

describe("the error of an OpenID login", () => {
  it("is read from the fragment, ignoring anything else", () => {
    expect(providerErrorOfFragment("#oidc-error=UNAVAILABLE")).toBe("UNAVAILABLE");
    expect(providerErrorOfFragment("#oidc-error=<b>x</b>")).toBeNull();
    expect(providerErrorOfFragment("#main")).toBeNull();
    expect(providerErrorOfFragment("")).toBeNull();
  });

  it("has a message, even for an unknown code", () => {
    expect(providerErrorText("UNAVAILABLE")).toContain("cannot reach the provider");
    expect(providerErrorText("CONSTRUCTOR")).toContain("failed");
  });
});

describe("isOwnPath", () => {
  it.each([
    ["/", true],
    ["/nodes/12D3KooW?x=1", true],
    ["//evil.example/", false],
    ["/\\evil.example/", false],
    ["https://evil.example/", false],
    ["", false],
  ])("%j: %s", (path, own) => {
    expect(isOwnPath(path)).toBe(own);
  });
});
