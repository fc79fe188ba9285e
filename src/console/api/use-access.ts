import { apiPath } from './http';
import { type Access } from './types';
import { useLoaded } from './use-loaded';

/** Returns the caller's identity and permissions, or undefined until they are known. */
export function useAccess(): Access | undefined {
  return useLoaded<Access>(apiPath(['access'])).value;
}

/** Whether the caller has this permission for at least some objects. The server decides each request. */
export function useMay(action: Access['somewhere'][number]): boolean {
  return useAccess()?.somewhere.includes(action) ?? false;
}
