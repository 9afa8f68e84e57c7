import { describe, expect, it } from "vitest";
import { describeNetworkError, networkErrorCause } from "./network-errors.ts";

const systemError = (code: string, hostname?: string): Error =>
  Object.assign(new Error(code), { code, hostname });

describe("a network error", () => {
  it("distinguishes an unknown host name from a DNS failure", () => {
    expect(describeNetworkError(systemError("ENOTFOUND", "nas"))).toBe("the host name nas was not found");
    expect(describeNetworkError(systemError("EAI_AGAIN", "nas"))).toBe(
      "the host name nas could not be looked up because the DNS server failed or did not answer",
    );
    expect(describeNetworkError(systemError("ENOTFOUND", "nas.local"))).toContain("need mDNS");
  });

  it("is unwrapped from a fetch error and an AggregateError", () => {
    const cause = new AggregateError([systemError("ENETUNREACH"), systemError("ECONNREFUSED")], "");
    expect(describeNetworkError(new TypeError("fetch failed", { cause }))).toBe("the connection was refused");
  });

  it("is quoted when its cause is unknown", () => {
    const error = new TypeError("fetch failed", { cause: new Error("unexpected redirect") });
    expect(networkErrorCause(error)).toBeUndefined();
    expect(describeNetworkError(error)).toBe("unexpected redirect");
  });

  it("is described even if it is its own cause", () => {
    const error = new Error("again");
    error.cause = error;
    expect(describeNetworkError(error)).toBe("again");
  });
});
