import { type Clock, SingleTimer } from "@pi-controller/runtime";

type Publish = (topic: string, payload: string, isRetained?: boolean) => void;

/** A plug's first relay, after `CmndPower` and `CmndTimedPower` of Tasmota's support_command.ino. */
export class TasmotaPlug {
  isOn = false;
  /** As with `PowerLock`, it answers but does not switch. */
  isLocked = false;
  /** False for older firmware. */
  hasTimedPower = true;
  isOnline = true;
  /** Its `PulseTime`, which each "on" restarts. 0 is none, and otherwise it is at least 12. */
  pulseSeconds = 0;
  powerOnState = 0;
  /** Gives it a second relay, which is always on. */
  isOtherRelayOn = false;
  /** Each change of its relay. */
  readonly switchings: { readonly atMs: number; readonly isOn: boolean }[] = [];
  readonly #name: string;
  readonly #clock: Clock;
  readonly #publish: Publish;
  readonly #timer: SingleTimer;
  readonly #pulse: SingleTimer;

  constructor(name: string, clock: Clock, publish: Publish) {
    this.#name = name;
    this.#clock = clock;
    this.#publish = publish;
    this.#pulse = new SingleTimer(clock, () => this.switch(false));
    this.#timer = new SingleTimer(clock, () => this.switch(false));
  }

  /** As its button does. */
  switch(isOn: boolean): void {
    if (!this.isLocked && isOn !== this.isOn) {
      this.isOn = isOn;
      this.switchings.push({ atMs: this.#clock.now(), isOn });
    }
    this.#restartPulse();
    const state = this.isOn ? "ON" : "OFF";
    const power = this.isOtherRelayOn ? "POWER1" : "POWER";
    this.#answer("RESULT", JSON.stringify({ [power]: state }));
    this.#answer(power, state);
  }

  /** That ends a `TimedPower`, whereas `PulseTime` is stored, and counts from the start. */
  losePower({ comesBackOn }: { readonly comesBackOn: boolean }): void {
    this.#timer.cancel();
    this.switch(comesBackOn);
  }

  setOnline(isOnline: boolean): void {
    this.isOnline = isOnline;
    this.#publish(`tele/${this.#name}/LWT`, isOnline ? "Online" : "Offline", true);
  }

  onMessage(topic: string, payload: string): void {
    const [prefix, name, command = ""] = topic.split("/");
    if (prefix !== "cmnd" || name !== this.#name || !this.isOnline) return;
    if (command === "PowerOnState" && payload !== "" && !this.isLocked) this.powerOnState = Number(payload);
    if (command === "PulseTime1" && payload !== "") {
      this.pulseSeconds = Math.max(0, Number(payload) - 100);
      this.#restartPulse();
    }
    const answer = this.#answerTo(command);
    if (answer !== undefined) this.#answer("RESULT", JSON.stringify(answer));
    else if (/^POWER1?$/i.test(command)) this.switch(payload === "" ? this.isOn : payload === "ON");
    else if (command !== "TimedPower1" || !this.hasTimedPower)
      this.#answer("RESULT", '{"Command":"Unknown"}');
    else if (payload === "") this.#timer.cancel();
    else {
      this.#timer.set(Number(payload));
      this.switch(true);
    }
  }

  #restartPulse(): void {
    if (this.isOn && this.pulseSeconds > 0) this.#pulse.set(this.pulseSeconds * 1_000);
    else this.#pulse.cancel();
  }

  #answerTo(question: string): object | undefined {
    const state = this.isOn ? "ON" : "OFF";
    return {
      STATE: this.isOtherRelayOn ? { Uptime: "0T01:00:00", POWER1: state, POWER2: "ON" } : { POWER: state },
      PowerOnState: { PowerOnState: this.powerOnState },
      PulseTime1: { PulseTime1: { Set: this.pulseSeconds && this.pulseSeconds + 100 } },
    }[question];
  }

  #answer(last: string, payload: string): void {
    if (this.isOnline) this.#publish(`stat/${this.#name}/${last}`, payload);
  }
}
