import { describe, expect, it } from "vitest";
import { connectionOf } from "./contexts.ts";

const env = { PICTL_CONFIG: "/nowhere", PICTL_URL: "http://127.0.0.1:8080", PICTL_TOKEN: "secret" };

describe("PICTL_URL and PICTL_TOKEN", () => {
  it("take the place of a login", async () => {
    expect(await connectionOf(env, undefined)).toMatchObject({ urls: [env.PICTL_URL], token: "secret" });
  });

  it("yield to --context", async () => {
    await expect(connectionOf(env, "garden")).rejects.toThrow("There is no context");
  });

  it.each([
    [{ PICTL_URL: undefined }, "Set both"],
    [{ PICTL_TOKEN: "" }, "Set both"],
    [{ PICTL_URL: "pi-a:8080" }, "PICTL_URL must be a URL"],
    [{ PICTL_CA_FILE: "/nowhere/root.pem" }, "/nowhere/root.pem"],
  ])("are refused with %j", async (changes, message) => {
    await expect(connectionOf({ ...env, ...changes }, undefined)).rejects.toThrow(message);
  });
});
