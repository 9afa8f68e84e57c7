import type { Browser, Locator, Page } from "playwright-core";
import { logInOn } from "../../test/support/browser.ts";
import type { MeshAccess } from "../mesh-setup.ts";
import { TIME_ZONE } from "./demo.ts";

/** Narrow enough to read in the manual's column, and tall enough that dialogs do not scroll. */
const DESKTOP = { width: 940, height: 1_300 };
const TIMEOUT_MS = 30_000;
/** Otherwise the dimmed page shows at a dialog's rounded corners. */
const PLAIN_BACKGROUND = "dialog::backdrop { background: white !important; }";
/** Expected while a node is down or before the login, and not the page's fault. */
const NETWORK_ERROR = /Failed to load resource|WebSocket/;

/** The demo's clusters say this in place of their workloads. */
const SIMULATED_CLUSTER = "This cluster is simulated";

type Login = Pick<MeshAccess, "userName" | "password">;

/** A logged-in page of the demo that refuses to take a picture of an error. */
export class Camera {
  readonly page: Page;
  readonly #browser: Browser;
  readonly #url: string;
  readonly #errors: string[];

  private constructor(browser: Browser, page: Page, url: string, errors: string[]) {
    this.#browser = browser;
    this.page = page;
    this.#url = url;
    this.#errors = errors;
  }

  static async open(browser: Browser, url: string, login: Login, viewport = DESKTOP): Promise<Camera> {
    const page = await browser.newPage({
      viewport,
      bypassCSP: true,
      reducedMotion: "reduce",
      locale: "en-GB",
      timezoneId: TIME_ZONE,
    });
    page.setDefaultTimeout(TIMEOUT_MS);
    const errors: string[] = [];
    page.on("pageerror", ({ message }) => errors.push(message));
    page.on("console", (message) => {
      if (message.type() === "error" && !NETWORK_ERROR.test(message.text())) errors.push(message.text());
    });
    await page.goto(url);
    await logInOn(page, login);
    return new Camera(browser, page, url, errors);
  }

  /** Opens another window, for another user. */
  as(login: Login, viewport: typeof DESKTOP): Promise<Camera> {
    return Camera.open(this.#browser, this.#url, login, viewport);
  }

  /** Loads a page afresh. @returns its content, without the header and the menu */
  async visit(path: string): Promise<Locator> {
    this.#errors.length = 0;
    await this.page.goto(`${this.#url}/${path}`);
    return this.page.getByRole("main");
  }

  /** Loads a page, and presses the button that opens a dialog. */
  async dialog(path: string, button: string): Promise<Locator> {
    const main = await this.visit(path);
    await main.getByRole("button", { name: button, exact: true }).first().click();
    return this.page.getByRole("dialog");
  }

  /**
   * @param subject what the picture is cropped to
   * @param last the picture ends just below this element
   * @returns a PNG
   * @throws Error if the page shows or has logged an error
   */
  async take(subject: Locator, last?: Locator): Promise<Buffer> {
    const { page } = this;
    await page.getByText("Loading…").first().waitFor({ state: "detached" });
    await page.mouse.move(0, 0);
    await page.evaluate("document.activeElement?.blur()");
    const end = await last?.boundingBox();
    const box = await subject.boundingBox();
    const errors = [
      ...this.#errors,
      ...(await page.locator(".problem:visible", { hasNotText: SIMULATED_CLUSTER }).allInnerTexts()),
    ];
    if (errors.length > 0) throw new Error(`The page has an error: ${errors.join("; ")}`);
    if (box === null) throw new Error("The subject is not visible");
    const height = end ? end.y + end.height + 12 - box.y : box.height;
    return page.screenshot({ clip: { ...box, height }, style: PLAIN_BACKGROUND });
  }
}
