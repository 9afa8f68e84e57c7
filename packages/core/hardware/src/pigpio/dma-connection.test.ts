import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { DmaConnection } from "./dma-connection.ts";

it("accepts an answer that arrived while the peer was stalled past its deadline", async () => {
  const folder = mkdtempSync(join(tmpdir(), "dma-"));
  const server = createServer().listen(join(folder, "socket"));
  const deadlines: (() => void)[] = [];
  const clock = {
    setTimer(callback: () => void) {
      deadlines.push(callback);
      return { cancel() {} };
    },
  };
  const onLost = vi.fn();
  const connection = new DmaConnection({ clock, onLost }, join(folder, "socket"));
  onTestFinished(() => {
    connection.close();
    server.close();
    rmSync(folder, { recursive: true });
  });
  const [program] = (await once(server, "connection")) as [Socket];
  program.write("\n");
  await connection.started;

  const renewal = connection.send();
  setTimeout(() => {
    program.write("\n");
    deadlines.at(-1)?.();
  });
  await renewal;
  expect(onLost).not.toHaveBeenCalled();
});
