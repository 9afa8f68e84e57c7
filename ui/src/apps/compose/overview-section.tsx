import { AppBadge, AppLink, AppName, useApps } from "./parts.tsx";

/** Events report most changes, so the overview polls rarely. */
const POLL_EVERY_REFRESHES = 15;

/** The apps on the overview. Renders nothing without any. */
export function AppsOverview() {
  const apps = useApps(POLL_EVERY_REFRESHES).value ?? [];
  if (apps.length === 0) return null;
  return (
    <section class="rows" aria-label="Apps">
      <h2>Apps</h2>
      <ul class="app-cards">
        {apps.map((app) => (
          <li key={`${app.kind} ${app.name}`}>
            <AppName app={app} />
            <AppBadge state={app.state} />
            {app.urls.map((url) => (
              <AppLink key={url} url={url} />
            ))}
          </li>
        ))}
      </ul>
    </section>
  );
}
