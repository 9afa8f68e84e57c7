import { type Access, type ManualPlace, type NodeView, type Rule } from "@pi-controller/schema";
import type { ComponentChildren, ComponentType } from "preact";
import type { May } from "../context.ts";

/**
 * The parts that a feature adds to the UI. Export it as `feature` from `src/<name>/feature.ts(x)`.
 *
 * That file is part of the first load, so wrap large components in `lazyPage`. A component imports its own stylesheet.
 */
export interface UiFeature {
  readonly page?: Page;
  /** A page that needs no login and has no header, such as the emergency stop's. `path` starts with `/`. */
  readonly standalonePage?: { readonly path: string; readonly render: () => ComponentChildren };
  readonly nodePanels?: readonly Part<NodeProperties>[];
  readonly meshPanels?: readonly Part[];
  /** Buttons beside the title of the node list. */
  readonly nodeListActions?: readonly Part[];
  /** Buttons in the header of every page. */
  readonly headerActions?: readonly Part[];
  /** Shown above every page. A banner renders nothing while there is nothing to report. */
  readonly banners?: readonly Part[];
  /** Wraps the UI of a logged-in user, to share state between the feature's parts. */
  readonly Provider?: ComponentType<{ readonly children: ComponentChildren }>;
  /** A hook whose result replaces a node's membership state wherever that is shown. Null leaves the state as it is. */
  readonly useNodeStatus?: (node: NodeView) => NodeStatus | null;
}

/** The parts of the product, in the order of the navigation. */
export const areas = {
  mesh: { title: "Mesh", purpose: "All your Pis" },
  pins: { title: "Pins", purpose: "GPIO, PWM, I2C and SPI" },
  clusters: { title: "Clusters", purpose: "Kubernetes on your nodes" },
  programs: { title: "Programs", purpose: "Jobs, apps, flags and locks" },
  home: { title: "Home", purpose: "Devices, sensors and rules" },
} as const;

/** An entry in the navigation, with the routes that belong to it. */
export interface Page {
  readonly title: string;
  /** The target of its Help link, which `PageHelp` shows. */
  readonly manual: ManualPlace;
  readonly area: keyof typeof areas;
  /** The menu keeps it in sight while this feature is in `MeshView.featuresInUse`. */
  readonly feature?: string;
  /** Folds it away with the other pages that are needed only now and then. */
  readonly isAdministration?: true;
  /** Position within the area; lower comes first. */
  readonly order: number;
  /** The right needed to see it, or several of which one is enough. Without any, every user can. */
  readonly needs?: Access | readonly Access[];
  /** The navigation entry links to the first route. */
  readonly routes: readonly [Route, ...Route[]];
}

export interface Route {
  /** Relative to the UI's base URL, such as `clusters` or `clusters/:id`. */
  readonly path: string;
  /** The browser tab's title. Defaults to the page's title. */
  readonly title?: string;
  /** @param id the decoded `:id` segment, or "" if the path has none */
  readonly render: (id: string) => ComponentChildren;
}

/** A component that a feature adds to a shared page. */
export interface Part<Properties = object> {
  /** Position among the parts of all features; lower comes first. */
  readonly order: number;
  /** Whether to show it. Defaults to always. */
  readonly when?: (context: Rights & Properties) => boolean;
  readonly component: ComponentType<Properties>;
}

export interface Rights {
  readonly may: May;
  readonly rules: readonly Rule[];
}

export interface NodeProperties {
  readonly node: NodeView;
}

export interface NodeStatus {
  /** The badge's text, in lower case, such as "restarting…". */
  readonly label: string;
  /** The membership state whose colour and icon the badge takes. */
  readonly look: NodeView["membership"]["state"];
  /** The badge's tooltip. */
  readonly description: string;
}
