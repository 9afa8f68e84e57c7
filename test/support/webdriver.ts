// Drives Debian's Firefox and WebKitGTK by W3C WebDriver. Playwright can drive only its own builds of them.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Daemon } from "./daemon.ts";
import { findProgram } from "./find-program.ts";
import { freePort } from "./free-ports.ts";
import type { Host } from "./namespaces.ts";
import type { Cleanup } from "./peer-process.ts";
import { waitFor } from "./wait.ts";

const ENGINES = {
  firefox: (port: number) => ({
    command: ["geckodriver", `--port=${port}`],
    options: { "moz:firefoxOptions": { binary: findProgram("firefox-esr"), args: ["-headless"] } },
  }),
  webkit: (port: number) => ({
    command: [
      "xvfb-run",
      "--auto-servernum",
      "-s",
      "-screen 0 1280x1024x24",
      "WebKitWebDriver",
      `--port=${port}`,
    ],
    options: {},
  }),
};

/** The key of an element's id, from the standard. */
const ELEMENT = "element-6066-11e4-a52e-4f735466cecf";

export class DrivenBrowser {
  readonly #host: Host;
  #url: string;

  private constructor(host: Host, url: string) {
    this.#host = host;
    this.#url = url;
  }

  /** @param host one without a way out, because Firefox contacts Mozilla */
  static async start(cleanup: Cleanup, host: Host, engine: keyof typeof ENGINES): Promise<DrivenBrowser> {
    const port = await freePort();
    const { command, options } = ENGINES[engine](port);
    const folders = ["HOME", "TMPDIR"].map((name) => `${name}=${cleanup.temporaryDirectory()}`);
    // In a PID namespace of their own, the browser and the X server end with the driver. xvfb-run hangs as the first process.
    const confined = ["unshare", "--pid", "--kill-child", "--mount-proc", "sh", "-c", '"$@"; exit', "sh"];
    const driver = new Daemon([...host.wrapper, ...confined, "env", ...folders, ...command]);
    cleanup.add(() => driver.kill());
    const browser = new DrivenBrowser(host, `http://127.0.0.1:${port}`);
    await driver.start(() => browser.#send("/status").then(Boolean));
    const capabilities = { alwaysMatch: { acceptInsecureCerts: true, ...options } };
    const { sessionId } = await browser.#send<{ sessionId: string }>("/session", { capabilities });
    browser.#url += `/session/${sessionId}`;
    await browser.#send("/window/rect", { width: 1280, height: 900 });
    return browser;
  }

  async open(url: string): Promise<void> {
    await this.#send("/url", { url });
  }

  /** Waits until an element has that text. @returns all of its text */
  waitForText(selector: string, text = ""): Promise<string> {
    return waitFor(`${selector} shows "${text}"`, async () => {
      const script = "return document.querySelector(arguments[0])?.innerText ?? null";
      const shown = await this.#send<string | null>("/execute/sync", { script, args: [selector] });
      return shown?.includes(text) === true && shown;
    });
  }

  click(selector: string): Promise<void> {
    return this.#act(selector, "click", {});
  }

  type(selector: string, text: string): Promise<void> {
    return this.#act(selector, "value", { text });
  }

  /** Does nothing unless `SCREENSHOTS` names a directory. */
  async screenshot(name: string): Promise<void> {
    const directory = process.env.SCREENSHOTS;
    if (directory === undefined) return;
    // WebKit returns the last frame that it has painted.
    const script = "for (let frame = 0; frame < 10; frame++) await new Promise(requestAnimationFrame)";
    await this.#send("/execute/sync", { script: `return (async () => { ${script} })()`, args: [] });
    writeFileSync(join(directory, `${name}.png`), await this.#send<string>("/screenshot"), "base64");
  }

  /** Repeats until the element exists and is not covered. */
  async #act(selector: string, action: string, body: object): Promise<void> {
    await waitFor(`${action} at ${selector}`, async () => {
      const query = { using: "css selector", value: selector };
      const found = await this.#send<Record<string, string>>("/element", query);
      await this.#send(`/element/${found[ELEMENT]}/${action}`, body);
      return true;
    });
  }

  async #send<Value>(path: string, body?: object): Promise<Value> {
    const post = {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
    };
    const answer = await this.#host.fetchJson(this.#url + path, body && post);
    if (answer.status !== 200) throw new Error(`${path}: ${JSON.stringify(answer.body)}`);
    return (answer.body as { value: Value }).value;
  }
}
