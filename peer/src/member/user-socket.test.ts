import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@pi-controller/runtime";
import { expect, it, onTestFinished } from "vitest";
import { userSocketOf } from "./user-socket.ts";

it("is created only if the Unix group exists and systemd provides a directory", async () => {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-groups-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "group");
  writeFileSync(file, "pi:x:1000:\npi-controller:x:990:\npi-controller-admin:x:991:pi\n");
  const of = (loginGroup: string, place: string | undefined = directory) =>
    userSocketOf({ loginGroup }, place, silentLogger, file);
  const path = join(directory, "pictl.sock");
  expect(of("pi-controller-admin")).toMatchObject({ path, groupId: 991 });
  expect(of("none")).toBeUndefined();
  expect(of("nobodys")).toBeUndefined();
  expect(userSocketOf({ loginGroup: "pi" }, undefined, silentLogger, file)).toBeUndefined();

  const arrived = Promise.withResolvers<Socket>();
  const server = createServer(arrived.resolve);
  await new Promise<void>((resolve) => server.listen(path, resolve));
  const client = connect(path);
  onTestFinished(() => {
    client.destroy();
    server.close();
  });
  expect(of("pi")?.userOf(await arrived.promise)).toBe(userInfo().username);
});
