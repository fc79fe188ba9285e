import { useIsAllowed } from '../api/use-access';

/** The checkbox `force`, for callers with that permission. */
export function ForceField({ required = false }: { required?: boolean }) {
  if (!useIsAllowed('force')) return null;
  return (
    <label class="check">
      <input type="checkbox" name="force" required={required} /> Force it, ignoring limits and freezes
    </label>
  );
}
