import {
  deleteView,
  listViews,
  setView,
  storedViewSchema,
  type ViewSpec,
  viewSpecSchema,
} from "@pi-controller/views/contract";
import type { Section } from "./section.ts";

export const views: Section<ViewSpec> = {
  key: "views",
  noun: "view",
  schema: viewSpecSchema,
  load: async (mesh) => (await mesh.call(listViews, {})).items.map((view) => storedViewSchema.parse(view)),
  async save(mesh, spec, _before, { terminal }) {
    const { warnings = [] } = await mesh.call(setView, spec);
    for (const warning of warnings) terminal.note(`Warning: view ${spec.name}: ${warning}.\n`);
  },
  remove: (mesh, name) => mesh.call(deleteView, { name }),
};
