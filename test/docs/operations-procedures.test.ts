/** Follows docs/members.md. */
import './procedures/operations';
import './procedures/membership';
import './procedures/removal';
import './procedures/zones';
