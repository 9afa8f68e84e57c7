import type { RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

/** Measures an element, for a drawing that is made at its real size so that its text stays legible on a phone. */
export function useWidth(): readonly [RefObject<HTMLDivElement | null>, number] {
  const element = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(280);
  useLayoutEffect(() => {
    const measure = () => setWidth((before) => element.current?.clientWidth || before);
    measure();
    // Resizing the drawing inside the callback would make the browser report a loop.
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    if (element.current !== null) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return [element, width];
}
