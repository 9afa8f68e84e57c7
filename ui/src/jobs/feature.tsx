import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const JobsPage = lazyPage(async () => (await import("./jobs-page.tsx")).JobsPage);
const JobPage = lazyPage(async () => (await import("./job-page.tsx")).JobPage);
const CreateJobPage = lazyPage(async () => (await import("./create-job-page.tsx")).CreateJobPage);

export const feature: UiFeature = {
  page: {
    title: "Jobs",
    manual: "guides/jobs",
    group: "automation",
    order: 35,
    needs: { verb: "list", resource: "jobs" },
    routes: [
      { path: "jobs", render: () => <JobsPage section="jobs" /> },
      { path: "jobs/:id", title: "Job", render: (id) => <JobPage key={id} id={id} /> },
      { path: "new-job", title: "New job", render: () => <CreateJobPage /> },
      { path: "locks", title: "Locks", render: () => <JobsPage section="locks" /> },
      { path: "flags", title: "Flags", render: () => <JobsPage section="flags" /> },
    ],
  },
};
