//! Macros that define the unary calls of [`super::Client`].

macro_rules! unary {
    ($(#[$doc:meta])* $name:ident, $service:ident, $request:ident => $response:ident) => {
        $(#[$doc])*
        ///
        /// # Errors
        /// [`ClientError::Refused`] with the node's reason and details.
        ///
        /// # Cancel safety
        /// Dropping the future discards the response; the call may have taken effect.
        pub async fn $name(&self, request: wire::$request) -> Result<wire::$response, ClientError> {
            Ok(self.$service().$name(bounded(request)).await?.into_inner())
        }
    };
}

/// A call for totals, which can be partial.
macro_rules! totals {
    ($(#[$doc:meta])* $name:ident, $service:ident, $request:ident => $response:ident) => {
        $(#[$doc])*
        ///
        /// # Errors
        /// [`ClientError::Refused`] with the node's reason and details.
        ///
        /// # Cancel safety
        /// Safe.
        pub async fn $name(
            &self,
            mut request: wire::$request,
        ) -> Result<wire::$response, ClientError> {
            request.allow_partial |= self.missing.is_some();
            let response = self.$service().$name(bounded(request)).await?.into_inner();
            if let Some(missing) = &self.missing {
                missing.lock().extend(&response.partitions_missing);
            }
            Ok(response)
        }
    };
}
