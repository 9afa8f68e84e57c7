import { lazyPage, TitledPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const JobsSection = lazyPage(async () => (await import("./jobs-section.tsx")).JobsSection);
const JobPage = lazyPage(async () => (await import("./job-page.tsx")).JobPage);
const CreateJobPage = lazyPage(async () => (await import("./create-job-page.tsx")).CreateJobPage);

export const feature: UiFeature = {
  page: {
    title: "Jobs",
    manual: "guides/jobs",
    area: "programs",
    order: 10,
    needs: { verb: "list", resource: "jobs" },
    routes: [
      { path: "jobs", render: () => <TitledPage title="Jobs" content={<JobsSection />} /> },
      { path: "jobs/:id", title: "Job", render: (id) => <JobPage key={id} id={id} /> },
      { path: "new-job", title: "New job", render: () => <CreateJobPage /> },
    ],
  },
};
