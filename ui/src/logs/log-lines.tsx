import "./logs.css";
import { Button } from "../components/button.tsx";
import { NodeName } from "../components/node-name.tsx";
import { TimeOfDay } from "../components/time.tsx";
import { type LogView, omissionTexts, partsOf } from "./log-view.ts";

interface Properties {
  readonly view: LogView;
  /** Shows each line's node. */
  readonly isMerged: boolean;
  readonly empty: string;
  /** The names of nodes that are no longer asked. */
  readonly offline?: readonly string[];
}

/** Newest first, like events, so that new entries appear without scrolling. */
export function LogLines({ empty, isMerged, offline = [], view }: Properties) {
  const problems = view.problems.filter(({ name }) => !offline.includes(name));
  return (
    <>
      <div class="log-notes" role="status">
        {offline.length > 0 && (
          <p class="problem">No new lines from nodes that are down: {offline.join(", ")}</p>
        )}
        {problems.map(({ message, name }) => (
          <p key={name} class="problem">
            {isMerged && !message.startsWith(name) ? `${name}: ${message}` : message}
          </p>
        ))}
        {omissionTexts(view).map((text) => (
          <p key={text} class="muted">
            {text}.
          </p>
        ))}
      </div>
      {view.lines.length === 0 ? (
        <p class="muted">{view.isLoading ? "Loading…" : empty}</p>
      ) : (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions have to take the focus
        <ol
          class={isMerged ? "log-lines log-merged" : "log-lines"}
          aria-label="Log, newest first"
          tabIndex={0}
        >
          {view.lines.toReversed().map(({ entry, key, node }) => {
            const { details, level, look, origin } = partsOf(entry);
            return (
              <li key={key} class={`log-${look}`}>
                <TimeOfDay timestamp={entry.time} />
                {isMerged && (
                  <span class="log-node">
                    <NodeName {...node} />
                  </span>
                )}
                <span class="log-level">{level}</span>
                <span class="log-message">
                  {origin !== null && <b>{origin} </b>}
                  {entry.message} <span class="muted">{details}</span>
                </span>
              </li>
            );
          })}
        </ol>
      )}
    </>
  );
}

export function PauseButton({
  isPaused,
  onChange,
}: {
  readonly isPaused: boolean;
  readonly onChange: (isPaused: boolean) => void;
}) {
  return (
    <Button
      text={isPaused ? "Resume" : "Pause"}
      icon={isPaused ? "play" : "pause"}
      aria-pressed={isPaused}
      onClick={() => onChange(!isPaused)}
    />
  );
}

export function SearchField({
  onInput,
  value,
}: {
  readonly value: string;
  readonly onInput: (text: string) => void;
}) {
  return (
    <label>
      Search{" "}
      <input
        type="search"
        placeholder="text to find"
        maxLength={200}
        value={value}
        onInput={({ currentTarget }) => onInput(currentTarget.value)}
      />
    </label>
  );
}
