import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { startK3sMirror } from "../k3s/mirror.ts";
import { addUser, bearerOf, logIn, nodeOf } from "./acts.ts";
import { startMesh } from "./meshes.ts";
import type { Cleanup } from "./peer-process.ts";
import { type Scene, sendWith } from "./signed-kinds.ts";

/** Starts a mesh in which a second admin, bob, can make every kind of signed record. @returns also its emergency kit */
export async function startScene(cleanup: Cleanup): Promise<{ readonly scene: Scene; readonly kit: string }> {
  const mirror = await startK3sMirror(cleanup.temporaryDirectory(), ["v1.37.2+k3s1"]);
  cleanup.add(() => mirror.stop());
  const [home, office, shed] = await startMesh(cleanup, 3, { flags: mirror.flags });
  const [homeId, shedId] = [await nodeOf(home), await nodeOf(shed)];
  const admin = sendWith(home, bearerOf(home.access.apiToken));
  await admin("POST", "devices", { name: "lamp", node: homeId, kind: "switch", gpio: 17 });
  await admin("POST", "devices", { name: "pump", node: shedId, kind: "switch", gpio: 17 });
  const kit = (await admin("POST", "backup-kit", { password: home.access.password })) as string;
  await admin("POST", "backup-kit/confirm", { kitKey: kit, password: home.access.password });
  const author = await addUser(home, "bob", ["admin"]);
  const send = sendWith(home, await logIn(home, author));
  const scene = {
    cleanup,
    author,
    send,
    home,
    homeId,
    shed,
    shedId,
    office,
    sinkPort: await startSink(cleanup),
  };
  return { scene, kit };
}

/** @returns the port of a server that accepts connections and never answers */
export async function startSink(cleanup: Cleanup): Promise<number> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket.on("error", () => undefined).resume()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  cleanup.add(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}
