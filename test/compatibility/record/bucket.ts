import { once } from "node:events";
import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import type { Cleanup } from "../../support/peer-process.ts";

const NO_SUCH_KEY = "<Error><Code>NoSuchKey</Code></Error>";

/**
 * Serves as much of S3 as copying a backup needs. A real server would refuse the recorded peers, whose clock is hours off.
 * The address is fixed because it is recorded, and free because the recorder has a network of its own.
 */
export async function serveBucket(cleanup: Cleanup): Promise<void> {
  const objects = new Map<string, Buffer>();
  const server = createServer((request, response) => {
    const [path = ""] = (request.url ?? "").split("?");
    response.sendDate = false;
    void buffer(request).then((content) => {
      if (request.method === "PUT") objects.set(path, content);
      if (request.method === "DELETE") objects.delete(path);
      if (request.method !== "GET") return response.end();
      return objects.has(path) ? response.end(objects.get(path)) : response.writeHead(404).end(NO_SUCH_KEY);
    });
  });
  await once(server.listen(9, "127.0.0.2"), "listening");
  cleanup.add(() => server.close().closeAllConnections());
}
