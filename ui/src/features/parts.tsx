import type { NodeView } from "@pi-controller/schema";
import { type ComponentChildren, createContext } from "preact";
import { useContext } from "preact/hooks";
import { useMay, usePrincipal } from "../context.ts";
import type { NodeStatus, Page, Part, UiFeature } from "./define-feature.ts";

/** Shared components read the features from here. Importing them would be a cycle, since features use those components. */
const FeaturesContext = createContext<readonly UiFeature[]>([]);

interface ProviderProperties {
  /** Must be the same list on every render, because `useNodeStatus` calls one hook for each. */
  readonly features: readonly UiFeature[];
  readonly children: ComponentChildren;
}

/** Makes the features available to its children, and wraps those in each feature's own provider. */
export function FeaturesProvider({ features, children }: ProviderProperties) {
  const wrapped = features.reduce<ComponentChildren>(
    (inner, { Provider }) => (Provider === undefined ? inner : <Provider>{inner}</Provider>),
    children,
  );
  return <FeaturesContext.Provider value={features}>{wrapped}</FeaturesContext.Provider>;
}

const byOrder = (one: { readonly order: number }, other: { readonly order: number }) =>
  one.order - other.order;

/** The pages of all features, sorted by `order`. */
export function useFeaturePages(): readonly Page[] {
  return useContext(FeaturesContext)
    .flatMap(({ page }) => page ?? [])
    .sort(byOrder);
}

interface PartsProperties<Properties> {
  /** Picks one kind of part from a feature. */
  readonly select: (feature: UiFeature) => readonly Part<Properties>[] | undefined;
  /** Passed to each part. */
  readonly properties: Properties;
}

/** Renders one kind of part from all features, in order, leaving out those whose `when` is false. */
export function Parts<Properties extends object>({ select, properties }: PartsProperties<Properties>) {
  const context = { may: useMay(), rules: usePrincipal().rules, ...properties };
  const shown = useContext(FeaturesContext)
    .flatMap((feature) => select(feature) ?? [])
    .sort(byOrder)
    .map(
      ({ when, component: Component }, index) =>
        (when?.(context) ?? true) && <Component key={index} {...properties} />,
    );
  return <>{shown}</>;
}

/** The status that a feature reports for a node, or null. If several do, the first folder in the alphabet wins. */
export function useNodeStatus(node: NodeView): NodeStatus | null {
  const statuses = useContext(FeaturesContext).map((feature) => feature.useNodeStatus?.(node) ?? null);
  return statuses.find((status) => status !== null) ?? null;
}
