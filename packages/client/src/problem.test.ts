import { describe, expect, it } from "vitest";
import { errorOfAnswer, errorOfClose } from "./problem.ts";

describe("errorOfAnswer", () => {
  it("keeps the place in the manual that a problem names", () => {
    const problem = {
      type: "about:blank",
      title: "",
      status: 503,
      code: "UNAVAILABLE",
      detail: "",
      correlationId: "1",
    };
    expect(errorOfAnswer(503, { ...problem, manual: "guides/locks" }, null).details.manual).toBe(
      "guides/locks",
    );
  });

  it("keeps the Retry-After delay", () => {
    expect(errorOfAnswer(429, undefined, "3")).toMatchObject({
      code: "RESOURCE_EXHAUSTED",
      details: { retryAfterMs: 3_000 },
    });
    expect(errorOfAnswer(503, undefined, "soon").details).toEqual({});
  });

  it.each([
    [413, /^A proxy.* 413. Raise its upload limit$/],
    [502, /^A proxy.* 502$/],
    [403, /^A proxy.* 403$/],
  ])("attributes status %i without a problem body to a proxy", (status, message) => {
    expect(errorOfAnswer(status, { error: "foreign" }, null).message).toMatch(message);
  });

  it.each([
    [400, "INVALID_ARGUMENT"],
    [404, "NOT_FOUND"],
    [409, "ALREADY_EXISTS"],
    [500, "INTERNAL"],
    [401, "UNAUTHENTICATED"],
    [502, "UNAVAILABLE"],
    [599, "UNAVAILABLE"],
    [418, "INTERNAL"],
  ])("maps status %i without a problem body to %s", (status, code) => {
    expect(errorOfAnswer(status, "<html>", null).code).toBe(code);
  });
});

describe("errorOfClose", () => {
  it("distinguishes permanent from temporary close codes", () => {
    expect(errorOfClose(4401, "log in")).toMatchObject({
      permanent: true,
      error: { code: "UNAUTHENTICATED" },
    });
    for (const closeCode of [1001, 1006, 1011, 1012, 1013])
      expect(errorOfClose(closeCode, "").permanent).toBe(false);
  });
});
