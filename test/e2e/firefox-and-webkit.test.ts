// Features: devices, views
// The tests of a browser share it, and each goes on where the previous one has left it.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { Daemon } from "../support/daemon.ts";
import { freePort } from "../support/free-ports.ts";
import { startMesh } from "../support/meshes.ts";
import { isolatedHost } from "../support/namespaces.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { DrivenBrowser } from "../support/webdriver.ts";

/** A proxy that drops `Upgrade`. Its arguments are its own port and the peer's. */
const PROXY = `
  const http = require("node:http");
  const [port, peerPort] = process.argv.slice(1).map(Number);
  http.createServer((request, response) => {
    const { upgrade, connection, ...headers } = request.headers;
    const options = { host: "127.0.0.1", port: peerPort, path: request.url, method: request.method, headers };
    const onward = http.request(options, (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers)));
    request.pipe(onward).on("error", () => response.destroy());
    response.on("close", () => onward.destroy());
  }).listen(port, "127.0.0.1", () => console.log("ready"));
`;

describe.skipIf(skipWithout(capabilities.otherBrowsers)).each(["firefox", "webkit"] as const)(
  "%s",
  (engine) => {
    const cleanup = new Cleanup();
    let peer: PeerProcess;
    let browser: DrivenBrowser;
    let proxyUrl: string;

    async function post(path: string, body: object): Promise<void> {
      const answer = await peer.send("POST", `/api/v2/${path}`, body);
      expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
    }

    beforeAll(async () => {
      const host = isolatedHost(engine);
      cleanup.add(() => host.remove());
      [peer] = await startMesh(cleanup, 1, { host });
      await post("devices", {
        name: "lamp",
        node: await nodeOf(peer),
        kind: "switch",
        class: "light",
        gpio: 17,
      });
      const port = String(await freePort());
      const proxy = new Daemon([
        ...host.wrapper,
        process.execPath,
        "-e",
        PROXY,
        port,
        new URL(peer.url).port,
      ]);
      cleanup.add(() => proxy.kill());
      await proxy.start((log) => log.includes("ready"));
      proxyUrl = `http://127.0.0.1:${port}`;
      browser = await DrivenBrowser.start(cleanup, host, engine);
    });
    afterAll(() => cleanup.run());

    async function logIn(url: string): Promise<void> {
      await browser.open(url);
      await browser.type("[autocomplete=username]", peer.access.userName);
      await browser.type("[type=password]", peer.access.password);
      await browser.click("[type=submit]");
      await browser.waitForText("nav");
    }

    /** Switches the lamp on by the API, which the tile must follow, and off by the tile. */
    async function switchLamp(step: string): Promise<void> {
      await browser.waitForText(".device-tile", "Off");
      await post("devices/lamp/state", { value: "on" });
      await browser.waitForText(".device-tile", "On");
      await browser.screenshot(`${engine}-${step}`);
      // A tile ignores taps just after it has moved.
      await browser.click("html:not([data-moved], :has([data-moved])) [role=switch]:enabled");
      await browser.waitForText(".device-tile", "Off");
      const { body } = await peer.send("GET", "/api/v2/devices/lamp", undefined);
      expect(body).toMatchObject({ state: { values: { on: 0 } } });
    }

    it("logs in and shows the overview", async () => {
      await logIn(`${peer.url}/overview`);
      await browser.waitForText("main", "pi-a");
      await browser.waitForText("main", "No emergency kit");
      await browser.screenshot(`${engine}-overview`);
    });

    it("switches a tile on Home", async () => {
      await browser.open(`${peer.url}/home`);
      await browser.waitForText("main", "No emergency kit");
      await switchLamp("home");
    });

    it("switches a tile behind a proxy without WebSockets", async () => {
      await logIn(`${proxyUrl}/home`);
      await browser.waitForText("main", "No emergency kit");
      await switchLamp("home-without-websockets");
    });

    it("switches a tile as a wall tablet", async () => {
      await browser.open(`${peer.url}/tablet`);
      const code = await browser.waitForText("[aria-label=Code]");
      const view = { items: [{ device: "lamp" }] };
      expect(await peer.send("PUT", "/api/v2/views/hall", view)).toMatchObject({ status: 200 });
      await post("tablets", { name: "hall", view: "hall", code });
      await switchLamp("tablet");
    });
  },
);
