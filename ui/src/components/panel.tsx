import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";

interface Properties {
  readonly title: string;
  /** What the things listed here are for, in a sentence or two. */
  readonly lead: ComponentChildren;
  /** Buttons beside the title. */
  readonly actions?: ComponentChildren;
  readonly children: ComponentChildren;
}

/** A panel that introduces a list. */
export function Section({ title, lead, actions, children }: Properties) {
  const titleId = useId();
  return (
    <section class="panel" aria-labelledby={titleId}>
      <div class="section-head">
        <div>
          <h2 id={titleId}>{title}</h2>
          <p class="muted">{lead}</p>
        </div>
        {actions}
      </div>
      {children}
    </section>
  );
}

/** False for one that is left out. */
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
  /** What screen readers call it, where that is not its title. */
  readonly label?: string;
  readonly children: ComponentChildren;
}

export function Panel({ title, label = title, children }: PanelProperties) {
  return (
    <section class="panel" aria-label={label}>
      <h2>{title}</h2>
      {children}
    </section>
  );
}

interface ListProperties {
  readonly items: readonly ComponentChildren[];
  readonly look?: "plain" | "bullets";
}

/** One item a line, for items that keep no state. */
export function List({ items, look }: ListProperties) {
  return (
    <ul class={look}>
      {items.map((item, index) => (
        <li key={index}>{item}</li>
      ))}
    </ul>
  );
}

/** Addresses or names, one a line. */
export function CodeList({ texts }: { readonly texts: readonly string[] }) {
  return <List look="plain" items={texts.map((text) => <code key={text}>{text}</code>)} />;
}
