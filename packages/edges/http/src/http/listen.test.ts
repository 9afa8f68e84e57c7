import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import { asUser, startApi } from "../testing/start-api.ts";

function socketFor(userOf: () => string) {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-users-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return { path: join(directory, "users.sock"), groupId: process.getgid?.() ?? 0, userOf };
}

async function ask(socketPath: string, headers: Readonly<Record<string, string>> = {}): Promise<void> {
  await new Promise((resolve, reject) => {
    const options = { socketPath, path: "/api/v2/nodes", headers: { host: "localhost", ...headers } };
    request(options, (answer) => void json(answer).then(resolve, reject))
      .once("error", reject)
      .end();
  });
}

describe("the socket for local users", () => {
  it("identifies the Unix user, except for proxied requests and those with a token", async () => {
    const userSocket = socketFor(() => "mona");
    // A stale socket file left by a killed peer.
    writeFileSync(userSocket.path, "");
    const { fetch, security, url } = await startApi({ userSocket });
    const presented = async (headers?: Readonly<Record<string, string>>) => {
      await ask(userSocket.path, headers);
      return security.presented.at(-1);
    };
    expect(await presented()).toEqual({ unixUser: "mona" });
    expect(await presented({ "x-forwarded-for": "192.0.2.1" })).toEqual({});
    expect(await presented(asUser("ada"))).toEqual({ bearer: "token-ada" });
    await fetch(`${url}/api/v2/nodes`);
    expect(security.presented.at(-1)).not.toHaveProperty("unixUser");
  });

  it("rejects an unidentified user, and does not block the API if it cannot be opened", async () => {
    const unknown = socketFor(() => {
      throw new Error("gone");
    });
    await startApi({ userSocket: unknown });
    await expect(ask(unknown.path)).rejects.toThrow();
    const nowhere = { ...unknown, path: "/nowhere/users.sock" };
    const { fetch, url } = await startApi({ userSocket: nowhere });
    expect((await fetch(`${url}/api/v2/nodes`)).status).toBe(200);
  });

  it("is removed when the API stops", async () => {
    const userSocket = socketFor(() => "mona");
    const { api } = await startApi({ userSocket });
    expect(existsSync(userSocket.path)).toBe(true);
    await api.stop();
    expect(existsSync(userSocket.path)).toBe(false);
  });
});
