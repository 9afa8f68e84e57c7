// Generates the manual's reference pages, the Grafana dashboard, the JSON Schemas for editors, the Kubernetes definitions and the client's routes and types.
// With `--check`, it only reports whether they are up to date.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { loadPublicDocument } from "./build-openapi.ts";
import { buildApiSchemasPage } from "./build-ui.ts";
import { repositoryRoot } from "./processes.ts";
import { commandsPage } from "./reference/commands.ts";
import { customResourceFiles } from "./reference/custom-resources.ts";
import { dashboardFile } from "./reference/dashboard.ts";
import { errorsPage } from "./reference/errors.ts";
import { eventsPage } from "./reference/events.ts";
import { fileFormatsPage, schemaFiles } from "./reference/file-formats.ts";
import { limitsPage } from "./reference/limits.ts";
import { metricsPage } from "./reference/metrics.ts";
import { rightsPage } from "./reference/rights.ts";
import { routeTable } from "./reference/route-table.ts";
import { routesPage } from "./reference/routes.ts";
import { sdkResources, sdkStreams, sdkTypes } from "./reference/sdk-exports.ts";
import { settingsPage } from "./reference/settings.ts";

await buildApiSchemasPage();
const openApi = await loadPublicDocument();

const files: Readonly<Record<string, string>> = {
  "docs/monitoring/dashboard.json": dashboardFile(),
  "docs/reference/all-settings.md": settingsPage(),
  "docs/reference/commands.md": commandsPage(),
  "docs/reference/errors.md": errorsPage(),
  "docs/reference/events.md": eventsPage(),
  "docs/reference/file-formats.md": fileFormatsPage(),
  "docs/reference/limits.md": limitsPage(),
  "docs/reference/metrics.md": metricsPage(),
  "docs/reference/rights.md": rightsPage(),
  "docs/reference/routes.md": routesPage(openApi),
  "packages/client/src/generated/resources.ts": sdkResources(),
  "packages/client/src/generated/routes.ts": routeTable(),
  "packages/client/src/generated/streams.ts": sdkStreams(),
  "packages/client/src/generated/types.ts": sdkTypes(),
  ...schemaFiles(),
  ...customResourceFiles(),
};

const outdated = Object.entries(files).filter(([file, text]) => {
  const path = join(repositoryRoot, file);
  return !existsSync(path) || readFileSync(path, "utf8") !== text;
});

if (!process.argv.includes("--check")) {
  for (const [file, text] of outdated) {
    const path = join(repositoryRoot, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
} else if (outdated.length > 0) {
  console.error(`Out of date: ${outdated.map(([file]) => file).join(", ")}. Run: npm run reference`);
  process.exitCode = 1;
}
