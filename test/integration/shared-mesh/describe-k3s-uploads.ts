import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { k3sProgram } from "../../support/k3s-program.ts";
import type { PeerProcess } from "../../support/peer-process.ts";
import type { SharedMesh } from "./shared.ts";

async function upload(peer: PeerProcess, content: Buffer): Promise<{ status: number; body: unknown }> {
  const answer = await fetch(`${peer.url}/api/v2/k3s-releases/v1.37.2+k3s1/k3s-arm64`, {
    method: "PUT",
    headers: { authorization: `Bearer ${peer.access.apiToken}` },
    body: content,
  });
  return { status: answer.status, body: await answer.json() };
}

export function describeK3sUploads(mesh: SharedMesh): void {
  describe("a node", () => {
    it("stores an uploaded K3s binary, and rejects a web page in its place", async () => {
      const peer = mesh.entry;
      const content = k3sProgram();
      const sha256 = createHash("sha256").update(content).digest("hex");
      expect(await upload(peer, Buffer.from("<html>Log in</html>"))).toMatchObject({
        status: 400,
        body: { detail: expect.stringContaining("web page") },
      });
      expect(await upload(peer, content)).toMatchObject({
        status: 201,
        body: { sha256, architecture: "arm64" },
      });
      expect((await readFile(join(peer.dataDirectory, "files", sha256))).equals(content)).toBe(true);
    });
  });
}
