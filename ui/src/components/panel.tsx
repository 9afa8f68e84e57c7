import type { ManualPlace } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";
import { HelpLink } from "./help-link.tsx";

interface Properties {
  readonly title: string;
  /** A sentence or two that explain the list. */
  readonly lead: ComponentChildren;
  /** The place in the manual that explains it. */
  readonly manual?: ManualPlace | undefined;
  /** Buttons beside the title. */
  readonly actions?: ComponentChildren;
  readonly children: ComponentChildren;
}

/** A panel with an introduction. */
export function Section({ title, manual, lead, actions, children }: Properties) {
  const titleId = useId();
  return (
    <section class="panel" aria-labelledby={titleId}>
      <div class="section-head">
        <div>
          <h2 id={titleId}>{title}</h2>
          <p class="muted">
            {lead}
            <HelpLink manual={manual} />
          </p>
        </div>
        {actions}
      </div>
      {children}
    </section>
  );
}

/** A false entry is skipped. */
export type Fact = readonly [name: string, value: ComponentChildren] | false;

interface FactsProperties {
  readonly facts: readonly Fact[];
  readonly look?: "facts" | "facts panel" | "tiles";
}

/** Names and values side by side. */
export function Facts({ facts, look = "facts" }: FactsProperties) {
  return (
    <dl class={look}>
      {facts
        .filter((fact) => fact !== false)
        .map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

interface PanelProperties {
  readonly title: string;
  /** The name for screen readers. Defaults to the title. */
  readonly label?: string;
  /** The place in the manual that explains it. */
  readonly manual?: ManualPlace | undefined;
  readonly children: ComponentChildren;
}

export function Panel({ title, label = title, manual, children }: PanelProperties) {
  return (
    <section class="panel" aria-label={label}>
      {manual === undefined ? (
        <h2>{title}</h2>
      ) : (
        <div class="panel-title">
          <h2>{title}</h2>
          <HelpLink manual={manual} />
        </div>
      )}
      {children}
    </section>
  );
}

interface ListProperties {
  readonly items: readonly ComponentChildren[];
  readonly look?: "plain" | "bullets";
}

/** Keyed by index, so the items must not hold state. */
export function List({ items, look }: ListProperties) {
  return (
    <ul class={look}>
      {items.map((item, index) => (
        <li key={index}>{item}</li>
      ))}
    </ul>
  );
}

/** Addresses or names, one per line. */
export function CodeList({ texts }: { readonly texts: readonly string[] }) {
  return <List look="plain" items={texts.map((text) => <code key={text}>{text}</code>)} />;
}
