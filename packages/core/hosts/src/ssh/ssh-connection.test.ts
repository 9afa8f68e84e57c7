import { hash } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import ssh from "ssh2";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { fetchHostKey } from "./connect.ts";
import { SshConnection } from "./ssh-connection.ts";

/** Logs in to a server whose programs never read their input or end. */
async function connectToStalledServer(onChannelClose: () => void): Promise<SshConnection> {
  const hostKeys = [ssh.utils.generateKeyPairSync("ed25519").private];
  const server = new ssh.Server({ hostKeys }, (client) => {
    client.on("error", () => undefined).on("authentication", (login) => login.accept());
    client.on("session", (accept) => {
      accept()
        .on("exec", (start) => void start())
        .on("close", onChannelClose);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const target = { address: "127.0.0.1", port: (server.address() as AddressInfo).port, userName: "pi" };
  const connection = await SshConnection.open(target, { password: "secret" }, await fetchHostKey(target));
  onTestFinished(() => connection.close());
  return connection;
}

describe("SshConnection.open", () => {
  const keys = {
    Ed25519: ssh.utils.generateKeyPairSync("ed25519"),
    ECDSA: ssh.utils.generateKeyPairSync("ecdsa", { bits: 256 }),
    RSA: ssh.utils.generateKeyPairSync("rsa", { bits: 2048 }),
  };
  const fingerprintOf = (key: { public: string }) =>
    `SHA256:${hash("sha256", Buffer.from(key.public.split(" ")[1] ?? "", "base64"), "base64").replace(/=+$/, "")}`;

  async function openWith(fingerprint: string, onLogin = () => {}, maxAccepted = Infinity) {
    const hostKeys = Object.values(keys).map((key) => key.private);
    const server = new ssh.Server({ hostKeys }, (client) => {
      client.on("error", () => undefined).on("authentication", (login) => login.accept());
      client.on("authentication", onLogin);
    });
    let accepted = 0;
    server.on("connection", () => ++accepted >= maxAccepted && server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const target = { address: "127.0.0.1", port: (server.address() as AddressInfo).port, userName: "pi" };
    return SshConnection.open(target, { password: "secret" }, fingerprint);
  }

  it.each(Object.entries(keys))("accepts the fingerprint of a server's %s key", async (_type, key) => {
    const connection = await openWith(fingerprintOf(key));
    expect(connection.isOpen).toBe(true);
    connection.close();
  });

  it("does not call a server another machine if it is gone before it has shown all its keys", async () => {
    await expect(openWith(fingerprintOf(keys.RSA), undefined, 1)).rejects.toMatchObject({
      code: "UNAVAILABLE",
    });
  });

  it("names every key that it has compared, and tries no login, if none has the fingerprint", async () => {
    const onLogin = vi.fn();
    await expect(openWith("SHA256:other", onLogin)).rejects.toThrow(
      `${Object.values(keys).map(fingerprintOf).join(" and ")}, not SHA256:other`,
    );
    expect(onLogin).not.toHaveBeenCalled();
  });
});

describe("SshConnection.run", () => {
  it("closes the channel of an abandoned program whose last input is still unsent", async () => {
    const onChannelClose = vi.fn();
    const connection = await connectToStalledServer(onChannelClose);
    // The server takes 3 MB, and the rest fits into the channel's buffer.
    const input = Array.from({ length: 56 }, () => new Uint8Array(64 * 1024));
    await expect(connection.run(["cat"], { input, timeoutMs: 1_000 })).rejects.toMatchObject({
      code: "DEADLINE_EXCEEDED",
    });
    await expect.poll(() => onChannelClose, { timeout: 5_000 }).toHaveBeenCalled();
  });
});
