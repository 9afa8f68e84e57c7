import { bcmSchema, type HeaderPin } from "@pi-controller/pins/contract";
import { readGpio } from "@pi-controller/schema";
import { useRef, useState } from "preact/hooks";
import { Panel } from "../components/panel.tsx";
import { usePrincipal } from "../context.ts";
import { Field } from "../forms/fields.tsx";
import { headerRows, neighbour, pinName, positionState } from "./header-layout.ts";
import { signalOf } from "./pin-signal.ts";
import { pinResource } from "./resource.ts";
import { isHolder } from "./selection.ts";
import { usePins } from "./use-node-pins.ts";

/** The pin header in its physical layout. It is a single tab stop; the arrow keys move within it. */
export function HeaderPanel() {
  const { node, chosen } = usePins();
  const grid = useRef<HTMLOListElement>(null);
  const [highlighted, setHighlighted] = useState<HeaderPin | null>(null);
  const first = node.header.find(({ kind }) => kind === "gpio");
  const chosenPin = node.header.find(({ gpio }) => gpio !== null && pinResource(gpio) === chosen);
  const reachable = highlighted ?? chosenPin ?? first;
  const walk = (event: KeyboardEvent, position: number) => {
    const next = neighbour(node.header, position, event.key);
    if (next === null) return;
    event.preventDefault();
    grid.current?.querySelector<HTMLElement>(`[data-position="${next}"]`)?.focus();
  };
  return (
    <section class="panel header-panel" aria-label={`Header of ${node.nodeName}`}>
      <h2>40-pin header</h2>
      <p class="hint pin-caption">
        {highlighted === null ? "Choose a pin to view or use it." : captionOf(highlighted)}
      </p>
      <ol class="header-grid" ref={grid} aria-label="Pins by position">
        {headerRows(node.header)
          .flat()
          .map((pin) => (
            <HeaderPosition
              key={pin.position}
              pin={pin}
              isChosen={pin === chosenPin}
              isReachable={pin.position === reachable?.position}
              onHighlight={setHighlighted}
              onKey={walk}
            />
          ))}
      </ol>
      <Legend />
    </section>
  );
}

function captionOf(pin: HeaderPin): string {
  const functions = pin.functions.map(({ name, alternative }) => `${name} (${alternative})`).join(", ");
  return `${pinName(pin)}, pin ${pin.position}${functions === "" ? "" : `: ${functions}`}`;
}

const legend = [
  ["power3", "3.3 V"],
  ["power5", "5 V"],
  ["ground", "Ground"],
  ["free", "Free"],
  ["mine", "Yours"],
  ["held", "Reserved"],
  ["bus", "Used by a bus"],
  ["reserved", "Used by the board"],
] as const;

function Legend() {
  return (
    <ul class="pin-legend" aria-label="Legend">
      {legend.map(([look, text]) => (
        <li key={look}>
          <span class={`pin-dot pin-${look}`} aria-hidden="true" /> {text}
        </li>
      ))}
      <li>H high, L low, % PWM, ? unknown</li>
    </ul>
  );
}

interface HeaderPositionProperties {
  readonly pin: HeaderPin;
  readonly isChosen: boolean;
  /** Whether this pin is the header's tab stop. */
  readonly isReachable: boolean;
  readonly onHighlight: (pin: HeaderPin | null) => void;
  readonly onKey: (event: KeyboardEvent, position: number) => void;
}

/** One position of the header. Only GPIOs are buttons. */
function HeaderPosition({ pin, isChosen, isReachable, onHighlight, onKey }: HeaderPositionProperties) {
  const { views, live, interrupted, choose } = usePins();
  const principal = usePrincipal();
  const { gpio } = pin;
  const view = views.find((each) => gpio !== null && each.gpio === gpio && each.state === "granted") ?? null;
  const mine = view !== null && isHolder(principal, view.holder);
  const signal = view === null || gpio === null ? null : signalOf(view, live.last.get(gpio), interrupted);
  const state = positionState(pin, view, mine, signal);
  const side = pin.position % 2 === 1 ? "left" : "right";
  const content = (
    <>
      <span class="pin-text">
        <span class="pin-name">{pinName(pin)}</span>{" "}
        {state.note !== "" && <span class="pin-note">{state.note}</span>}
      </span>{" "}
      <span class="pin-number">
        <span class="visually-hidden">pin </span>
        {pin.position}
      </span>{" "}
      <span class={`pin-dot pin-${state.look}${state.level === null ? "" : ` pin-level-${state.level}`}`}>
        {state.sign}
      </span>{" "}
      <span class="visually-hidden">{state.spokenText}</span>
    </>
  );
  if (gpio === null) {
    return (
      <li class={`pin-place pin-${side}`}>
        <span class="pin-body">{content}</span>
      </li>
    );
  }
  return (
    <li class={`pin-place pin-${side}`}>
      <button
        type="button"
        class="pin-body"
        aria-pressed={isChosen}
        tabIndex={isReachable ? 0 : -1}
        data-position={pin.position}
        onFocus={() => onHighlight(pin)}
        onPointerEnter={() => onHighlight(pin)}
        onKeyDown={(event) => onKey(event, pin.position)}
        onClick={() => choose(pinResource(gpio))}
      >
        {content}
      </button>
    </li>
  );
}

/** Selects a GPIO line by number, for boards whose header layout is unknown. */
export function LineChooser() {
  const { node, choose } = usePins();
  const [number, setNumber] = useState("");
  const line = bcmSchema.safeParse(readGpio(number));
  return (
    <Panel title="Lines" label={`Lines of ${node.nodeName}`}>
      <p class="muted">The pin header of this board is not known. Use the line numbers of its GPIO chip.</p>
      <form
        class="drive-frequency"
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          if (line.success) choose(pinResource(line.data));
        }}
      >
        <Field
          label="Line number"
          value={number}
          onInput={setNumber}
          inputMode="numeric"
          placeholder="17"
          problem={number === "" || line.success ? undefined : "Enter a number from 0 to 57"}
        />
        <button type="submit" disabled={!line.success}>
          Show
        </button>
      </form>
    </Panel>
  );
}
