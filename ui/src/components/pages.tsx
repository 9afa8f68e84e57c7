import type { ComponentChildren, ComponentType, FunctionComponent } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { Button } from "./button.tsx";
import { Icon } from "./icon.tsx";

interface Properties {
  readonly title: string;
  readonly children: ComponentChildren;
}

/** The frame of a page that is shown before anybody is logged in. */
export function StartPage({ title, children }: Properties) {
  return (
    <div class="start">
      <header class="start-brand">
        <img src="icon.svg" alt="" width="28" height="28" />
        <span>Pi-Controller</span>
      </header>
      <main id="main" tabIndex={-1} class="start-main">
        <h1>{title}</h1>
        {children}
      </main>
    </div>
  );
}

interface TabbedPageProperties<Name extends string> {
  readonly title: string;
  /** The part that is open. */
  readonly section: Name;
  /** The parts that the user may see, in the order of their tabs. */
  readonly shown: readonly Name[];
  readonly titles: Readonly<Record<Name, string>>;
  readonly contents: Readonly<Record<Name, FunctionComponent>>;
  readonly pathOf: (section: Name) => string;
}

/** A page of several parts, of which only those are offered that the user may see. */
export function TabbedPage<Name extends string>(properties: TabbedPageProperties<Name>) {
  const { title, section, shown, titles, contents, pathOf } = properties;
  const nav = useRef<HTMLElement>(null);
  // On a phone there may be more tabs than fit.
  useEffect(() => {
    nav.current?.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" });
  }, [section]);
  const Content: FunctionComponent = contents[section];
  return (
    <>
      <div class="title">
        <h1>{title}</h1>
      </div>
      <nav class="tabs" aria-label={title} ref={nav}>
        {shown.map((name) => (
          <a key={name} href={pathOf(name)} aria-current={name === section ? "page" : undefined}>
            {titles[name]}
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

/** The code of a page, which comes in a file of its own. */
interface LazyPage<PageProperties> {
  /** The page, once it was fetched. */
  component: ComponentType<PageProperties> | null;
  readonly fetch: () => Promise<ComponentType<PageProperties>>;
}

/** @param fetch imports the page's code */
export function lazyPage<PageProperties>(
  fetch: () => Promise<ComponentType<PageProperties>>,
): LazyPage<PageProperties> {
  return { component: null, fetch };
}

interface PageLoaderProperties<PageProperties> {
  readonly page: LazyPage<PageProperties>;
  readonly properties: PageProperties;
}

/** A page whose code is fetched when it is opened first, so that the others need not wait for it. */
export function PageLoader<PageProperties>({ page, properties }: PageLoaderProperties<PageProperties>) {
  // Of which page, as one loader may show several in turn.
  const [, setFetched] = useState<LazyPage<PageProperties> | null>(null);
  const [failed, setFailed] = useState<LazyPage<PageProperties> | null>(null);
  useEffect(() => {
    if (page.component !== null) return;
    page.fetch().then(
      (component) => {
        page.component = component;
        setFetched(page);
      },
      // Whatever it was, an import of the same file can only be tried again.
      () => setFailed(page),
    );
  }, [page]);
  if (page.component !== null) return <page.component {...(properties as PageProperties & object)} />;
  if (failed !== page) return <p class="empty">Loading…</p>;
  return (
    <section class="empty" role="alert">
      <p>This page could not be loaded.</p>
      <Button text="Reload" onClick={() => window.location.reload()} />
    </section>
  );
}

/** Leads from one thing back to the list of all. */
export function BackLink({ href, text }: { readonly href: string; readonly text: string }) {
  return (
    <p class="back">
      <a href={href}>
        <Icon name="back" /> {text}
      </a>
    </p>
  );
}
