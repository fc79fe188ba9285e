package ledger

import "sync"

// acceptedWrites lets Close refuse new writes and wait for the others.
type acceptedWrites struct {
	mutex     sync.Mutex
	isClosing bool
	open      sync.WaitGroup
}

// accept reports whether a write may begin. If so, the caller must call end.
func (w *acceptedWrites) accept() bool {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if !w.isClosing {
		w.open.Add(1)
	}
	return !w.isClosing
}

func (w *acceptedWrites) end() { w.open.Done() }

func (w *acceptedWrites) finish() {
	w.mutex.Lock()
	w.isClosing = true
	w.mutex.Unlock()
	w.open.Wait()
}
