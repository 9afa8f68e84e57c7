import { usePrincipal } from "../context.ts";
import { path } from "../route/location.ts";

/** Shown in place of a page. @param title that of a page that the user may not open; undefined if the address has none */
export function NoPage({ title }: { readonly title: string | undefined }) {
  return title === undefined ? <NotFound /> : <NotAllowed title={title} />;
}

function NotFound() {
  return (
    <section class="empty">
      <h1>Page not found</h1>
      <p>
        There is no page at <code>{path.value}</code>.
      </p>
      <p>
        <a href="./">Go to the start page</a>
      </p>
    </section>
  );
}

function NotAllowed({ title }: { readonly title: string }) {
  const { userName, roles } = usePrincipal();
  return (
    <section class="empty">
      <h1>You don’t have access to the {title} page</h1>
      <p>
        {userName} has {roles.length === 0 ? "no role" : `the role ${roles.join(", ")}`}. Ask an admin for
        access.
      </p>
      <p>
        <a href="security">See your rights</a>
      </p>
    </section>
  );
}
