import { type Clock, SingleTimer } from "@pi-controller/runtime";

type Publish = (topic: string, payload: object) => void;

interface Request {
  readonly src: string;
  readonly method: string;
  readonly params?: { readonly on?: boolean; readonly toggle_after?: number };
}

/**
 * A relay after the Switch page of Shelly's API manual. That does not say how the two timers combine, so this assumes the worst:
 * each "on" restarts `auto_off`, and `toggle_after` replaces it.
 */
export class ShellyRelay {
  isOn = false;
  autoOffSeconds = 60;
  readonly #prefix: string;
  readonly #publish: Publish;
  readonly #timer: SingleTimer;

  constructor(prefix: string, clock: Clock, publish: Publish) {
    this.#prefix = prefix;
    this.#publish = publish;
    this.#timer = new SingleTimer(clock, () => this.switch(false));
  }

  /** As its button does. Only a change is reported. */
  switch(isOn: boolean, forSeconds = this.autoOffSeconds): void {
    if (isOn) this.#timer.set(forSeconds * 1_000);
    else this.#timer.cancel();
    if (isOn === this.isOn) return;
    this.isOn = isOn;
    this.#publish(`${this.#prefix}/events/rpc`, { method: "NotifyStatus", params: this.#status });
  }

  onMessage(topic: string, payload: string): void {
    if (topic !== `${this.#prefix}/rpc`) return;
    const { method, params, src } = JSON.parse(payload) as Request;
    const result = {
      "Shelly.GetStatus": this.#status,
      "Switch.GetConfig": {
        id: 0,
        initial_state: "off",
        auto_off: true,
        auto_off_delay: this.autoOffSeconds,
      },
      "Switch.Set": { was_on: this.isOn },
    }[method];
    this.#publish(`${src}/rpc`, { result });
    if (method === "Switch.Set") this.switch(params?.on === true, params?.toggle_after);
  }

  get #status(): object {
    return { "switch:0": { id: 0, output: this.isOn } };
  }
}
