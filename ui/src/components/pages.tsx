import { type ComponentChildren, type ComponentType, type FunctionComponent, isValidElement } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { Button } from "./button.tsx";
import { Dialog } from "./dialog.tsx";
import { ErrorBoundary } from "./error-boundary.tsx";
import { ManualLink } from "./help-link.tsx";
import { Icon } from "./icon.tsx";
import { PageHelp } from "./page-help.tsx";

interface Properties {
  readonly title: string;
  readonly children: ComponentChildren;
}

/** The layout of pages that are shown before login. */
export function StartPage({ title, children }: Properties) {
  return (
    <div class="start">
      <header class="start-brand">
        <img src="icon.svg" alt="" width="28" height="28" />
        <span>Pi-Controller</span>
        <ManualLink>Manual</ManualLink>
      </header>
      <main id="main" tabIndex={-1} class="start-main">
        <h1>{title}</h1>
        {children}
      </main>
    </div>
  );
}

/** A page's title and Help link, above its content. */
export function TitledPage({
  title,
  content,
}: {
  readonly title: string;
  readonly content: ComponentChildren;
}) {
  return (
    <>
      <div class="title">
        <h1>{title}</h1>
        <PageHelp />
      </div>
      {content}
    </>
  );
}

export interface Tab {
  readonly title: string;
  readonly content: FunctionComponent;
}

interface TabbedPageProperties<Name extends string> {
  readonly title: string;
  /** The active tab. */
  readonly section: Name;
  /** The tabs that the user may see, in order. */
  readonly shown: readonly Name[];
  readonly tabs: Readonly<Record<Name, Tab>>;
  readonly pathOf: (section: Name) => string;
}

/** A page with tabs, showing only those that the user may see. */
export function TabbedPage<Name extends string>(properties: TabbedPageProperties<Name>) {
  const { title, section, shown, tabs, pathOf } = properties;
  const nav = useRef<HTMLElement>(null);
  // On a phone there may be more tabs than fit. The observer fires at once, and again when the screen is rotated.
  useEffect(() => {
    const observer = new ResizeObserver(() =>
      nav.current?.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" }),
    );
    if (nav.current !== null) observer.observe(nav.current);
    return () => observer.disconnect();
  }, [section, shown.length]);
  const Content: FunctionComponent = tabs[section].content;
  return (
    <>
      <div class="title">
        <h1>{title}</h1>
        <PageHelp />
      </div>
      <nav class="tabs" aria-label={title} ref={nav}>
        {shown.map((name) => (
          <a key={name} href={pathOf(name)} aria-current={name === section ? "page" : undefined}>
            {tabs[name].title}
          </a>
        ))}
      </nav>
      {shown.includes(section) ? (
        <Content key={section} />
      ) : (
        <section class="empty">
          <h2>You don’t have access to this page</h2>
          <p>Your roles do not include it. Ask an admin for access.</p>
        </section>
      )}
    </>
  );
}

/**
 * Wraps a page or panel whose code is loaded on first use, to keep it out of the first load.
 *
 * @param fetch imports the component
 * @param placeholder shown until it has loaded; null for a part that should also fail silently
 */
export function lazyPage<Given extends object>(
  fetch: () => Promise<ComponentType<Given>>,
  placeholder: ComponentChildren = <p class="empty">Loading…</p>,
): LazyComponent<Given> {
  return lazy(fetch, placeholder, () => (placeholder === null ? null : <LoadFailure what="page" />));
}

/** Like `lazyPage`, for a dialog that is rendered when it is opened. */
export function lazyDialog<Given extends { readonly onClose: () => void }>(
  fetch: () => Promise<ComponentType<Given>>,
): LazyComponent<Given> {
  return lazy(fetch, null, ({ onClose }) => (
    <Dialog title="Loading failed" onClose={onClose}>
      <LoadFailure what="dialog" />
    </Dialog>
  ));
}

/** `preload` starts to load the code before the component is rendered. */
type LazyComponent<Given> = FunctionComponent<Given> & { readonly preload: () => void };

function lazy<Given extends object>(
  fetch: () => Promise<ComponentType<Given>>,
  placeholder: ComponentChildren,
  failure: (properties: Given) => ComponentChildren,
): LazyComponent<Given> {
  let fetched: ComponentType<Given> | null = null;
  const load = async () => {
    fetched = await fetch();
  };
  function Lazy(properties: Given) {
    const [Loaded, setLoaded] = useState(() => fetched);
    const [failed, setFailed] = useState(false);
    useEffect(() => {
      if (Loaded !== null) return;
      load().then(
        () => setLoaded(() => fetched),
        // Whatever the error, the only remedy is to load the file again.
        () => setFailed(true),
      );
    }, []);
    if (Loaded !== null)
      return (
        <ErrorBoundary fallback={failure(properties)}>
          <Loaded {...properties} />
        </ErrorBoundary>
      );
    if (failed) return <>{failure(properties)}</>;
    // The marker tells browser tests that more is about to appear, also where there is no placeholder.
    return (
      <>
        {placeholder}
        <span hidden data-loading />
      </>
    );
  }
  // A failure is reported when the component is rendered.
  return Object.assign(Lazy, { preload: () => void load().catch(() => {}) });
}

/** Starts to load the code of an element whose component is lazy. Does nothing for any other content. */
export function preload(content: ComponentChildren): void {
  if (!isValidElement(content) || typeof content.type !== "function") return;
  (content.type as Partial<LazyComponent<object>>).preload?.();
}

export function LoadFailure({ what }: { readonly what: string }) {
  return (
    <section class="empty" role="alert">
      <p>This {what} could not be loaded.</p>
      <Button text="Reload" onClick={() => window.location.reload()} />
    </section>
  );
}

/** A link from a detail page back to its list. */
export function BackLink({ href, text }: { readonly href: string; readonly text: string }) {
  return (
    <p class="back">
      <a href={href}>
        <Icon name="back" /> {text}
      </a>
    </p>
  );
}
